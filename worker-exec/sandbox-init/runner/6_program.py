# Runs one program: defines the function, builds the examples, calls the function on them and sends the results.

MAX_TEXT = 4096  # longest class name or message of an exception, in characters
NO_TEXT = bytes(4)  # an empty field of a frame
RAISE_OPCODE = opcode.opmap["RAISE_VARARGS"]
BUILTIN_NAMES = frozenset(dir(builtins))
LITERAL_NAMES = frozenset(["dict", "examples"])  # all names in code that builds the examples from literals alone

# The program can replace these in their modules, or define attributes with the same names.
write, exit_process, modules, new_module_object = posix.write, posix._exit, sys.modules, type(sys)
get_traceback = BaseException.__traceback__.__get__
load_value, dump_value = marshal.loads, marshal.dumps

# Python limits how many digits an integer may have when it is converted to text. The program runs with the default
# limit. There is no limit while this code takes a repr().
set_digit_limit = getattr(sys, "set_int_max_str_digits", lambda _: None)
DEFAULT_DIGIT_LIMIT = getattr(sys.int_info, "default_max_str_digits", 0)

max_buffered, buffer = 0, bytearray()
compiled = {}
saved_names = {}  # a copy of the namespace of this code


def flush():
    while buffer:
        del buffer[: write(RESULTS_FD, buffer)]


def finish():
    flush()
    exit_process(0)


def send(kind, *parts):
    """Sends a frame. `report.rs` of the worker explains the kinds."""
    payload = b"".join(parts)
    buffer.extend(kind + len(payload).to_bytes(4, "little") + payload)
    if len(buffer) > max_buffered:
        flush()


def number(value):
    return value.to_bytes(4, "little")


def flag(value):
    return b"\1" if value else b"\0"


def field(text):
    data = str.encode(text, "utf-8", "backslashreplace")
    return len(data).to_bytes(4, "little") + data


def send_limit(limit):
    send(b"R", b"l", limit)


def send_error(error):
    """Sends the exception that a call raised."""
    try:
        class_name, message, is_explicit = describe_error(error)
    except MemoryError:
        return send_limit(b"memory")
    send(b"R", b"e", flag(is_explicit), field(class_name), field(message), executed_lines())


def executed_lines():
    return b"".join([line.to_bytes(4, "little") for line in sorted(lines)[:5000]]) if lines else b""


def describe_error(error):
    """Class and message of an exception, and whether a `raise` or `assert` in the program raised it."""
    if issubclass(type(error), MemoryError):
        raise MemoryError  # not `error` itself, which would then keep the memory of the call alive
    try:
        message = hide_addresses(str(error))[:MAX_TEXT]
    except MemoryError:
        raise
    except BaseException:
        message = "<str() of the exception failed>"
    return class_name_of(error)[:MAX_TEXT], message, is_raised_explicitly(error)


def is_raised_explicitly(error):
    traceback = get_traceback(error)
    if traceback is None:
        return False
    while traceback.tb_next is not None:
        traceback = traceback.tb_next
    code = traceback.tb_frame.f_code
    return code.co_filename in ("<program>", "<mutants>") and code.co_code[traceback.tb_lasti] == RAISE_OPCODE


def class_name_of(value):
    return type.__repr__(type(value))[8:-2]


def fail(error):
    """Reports an exception outside of the calls and ends the process."""
    try:
        class_name, message, _ = describe_error(error)
        send(b"X", (class_name + ": " + message).encode("utf-8", "backslashreplace"))
    except MemoryError:
        send(b"X", b"memory limit")
    finish()


def new_module(name, content=()):
    """Creates a module and returns its namespace."""
    modules[name] = module = new_module_object(name)
    module.__dict__.update(content, __name__=name, __builtins__=builtins.__dict__)
    return module.__dict__


def execute(name, source, names):
    """Runs source code in a namespace. Compiles it only the first time."""
    if name not in compiled:
        compiled[name] = compile(source, name, "exec", 0, True)
    exec(compiled[name], names)


def reseed(job):
    """Gives the modules for random numbers the same state before each call. Only programs that mention them need this."""
    if "random" in job.program or "random" in job.examples:
        seed(job)


def seed(job):
    for name in ("random", "numpy.random"):
        random = modules.get(name)
        try:
            if random is not None:
                random.seed(int(job.is_second_run))
        except BaseException:  # the program has replaced this function
            pass


def define(job):
    """Runs the program's definitions. Returns the function and the program's namespace."""
    reseed(job)
    names = new_module("program")
    execute("<program>", job.program, names)
    if job.function_name not in names:
        raise NameError("the program does not define " + job.function_name)
    return names[job.function_name], names


def build_examples(job, program_names):
    """Builds the list `examples`. Its code can read the program's names but not change them."""
    reseed(job)
    names = new_module("examples", program_names)
    names.pop("examples", None)
    execute("<examples>", job.examples, names)
    # The published pipeline runs both in one namespace, so a function may use names that only this code defines.
    for name in names:
        if name != "examples" and name not in program_names and name not in BUILTIN_NAMES:
            program_names[name] = names[name]
    examples = names.get("examples")
    if not isinstance(examples, (list, tuple)):
        raise TypeError("the block builds no list `examples`")
    if not 1 <= len(examples) <= MAX_EXAMPLES:
        raise ValueError("the list `examples` is empty or has more than %d entries" % MAX_EXAMPLES)
    for index, example in enumerate(examples):
        if not isinstance(example, dict) or any(type(name) is not str for name in dict.keys(example)):
            raise TypeError("entry %d of `examples` is no dict whose keys are strings" % index)
    if LITERAL_NAMES.issuperset(compiled["<examples>"].co_names):
        # Many calls need an unchanged example. Copying one takes less time than running the code again.
        try:
            job.literal_examples = [*map(dump_value, examples)]
        except ValueError:  # there is a lambda among the arguments
            pass
    return examples


def example_order(job, count):
    """Indices of the examples to call. The default is all of them, in the second run in reverse order."""
    if job.example_indices is not None:
        return job.example_indices
    return range(count)[::-1] if job.is_second_run else range(count)


def describe(value, is_checked=False):
    """The repr() of a value, and whether that is Python source that gives the same value."""
    if type(value) in SCALARS or is_literal(value):
        return repr(value), True
    return hide_addresses(source_of(value, is_checked) if "numpy" in modules else repr(value)), False


def send_input(example, index):
    """Sends the input of a call before the call can change it. Returns whether it fits into a record."""
    pairs, fields = [], []
    set_digit_limit(0)
    for name, value in dict.items(example):
        try:
            text, literal = describe(value)
        except BaseException:
            text, literal = "<" + class_name_of(value) + " whose repr() failed>", False
        pairs.append(repr(name) + ": " + text)
        fields += field(name), flag(literal), field(text)
    text = "{" + ", ".join(pairs) + "}"
    whole = field(text)
    fits = len(whole) <= MAX_REPR_BYTES
    if fits:
        send(b"S", number(index), whole, *fields)
    else:
        send(b"S", number(index), field(text[:MAX_TEXT]))
    return fits


def restore_names(own_names=globals(), saved_names=saved_names):
    """Repairs the runner's globals. A function can reach them through the stack, and clear them or shadow `len`."""
    if own_names.__len__() != saved_names.__len__():
        own_names.clear()
        own_names.update(saved_names)


def call(job, function, example):
    """Calls the function and sends the result."""
    restore = restore_names
    try:
        set_digit_limit(DEFAULT_DIGIT_LIMIT)
        if job.is_second_run:
            begin_lines()
        try:
            value = function(**example)
        finally:
            restore()
            if job.is_second_run:
                end_lines()
            set_digit_limit(0)
        text, literal = describe(value, True)
        result, canonical_result = field(text), NO_TEXT
        if len(result) > MAX_REPR_BYTES:
            value = None
            return send_limit(b"output")
        if job.has_canonical_results:
            is_canonical = literal and "{" not in text
            canonical_result = result if is_canonical else field(canonical_text(value)[:MAX_REPR_BYTES])
        value = None  # runs `__del__` now, so that it counts as part of this call if it hangs
    except BaseException as error:
        return send_error(error)
    send(b"R", b"r", flag(literal), result, canonical_result, executed_lines())


def call_on_examples(job):
    """Defines the function and calls it on its examples."""
    try:
        function, names = define(job)
        send(b"P")
        examples = build_examples(job, names)
    except BaseException as error:
        fail(error)
    send(b"N", number(len(examples)))
    for turn, index in enumerate(example_order(job, len(examples))):
        if job.is_second_run and turn:
            # Defines everything anew, so that the call does not see what earlier calls changed in default arguments,
            # globals or classes. A sample shows what the function returns when it is called for the first time.
            names.clear()
            function, names = define(job)
            example = load_value(job.literal_examples[index]) if job.literal_examples else build_examples(job, names)[index]
        else:
            example = examples[index]
        reseed(job)
        if job.is_second_run and job.literal_examples:
            send(b"S", number(index), NO_TEXT)  # the worker has the input from the first run
            call(job, function, example)
        elif send_input(example, index):
            call(job, function, example)
        else:
            send_limit(b"output")
    if job.mutants:
        restore = restore_names
        try:
            run_mutants(job, function, names)
        except:  # the worker then treats the function as not measured
            pass
        restore()


def run(job):
    """Runs a program and sends its results."""
    global max_buffered
    max_buffered = 0 if job.is_unbuffered else 1 << 15
    job.literal_examples = None
    seed(job)
    if job.is_second_run:
        shift_clock(job.program + job.examples)
        # Gives later objects of every size other addresses, on which the order in a set of plain objects depends.
        job.padding = [bytes(size) for _ in range(3) for size in range(0, 480, 16)]
    send(b"L")  # after this frame, the worker blames every failure on the program and not on the sandbox
    if job.is_script:
        flush()
        run_script(job)
    if job.is_evaluation:
        evaluate(job)
    else:
        call_on_examples(job)
    send(b"Z")
    flush()


