# Finds out which mutants the examples kill, and looks for further inputs that kill the surviving ones.
# The program with all mutants comes from `crates/python/src/mutants.rs`, which explains the names `_mutant_` and so on.
#
# The work is limited by steps, which are turns of loops and recursive calls. With a limit for CPU time, the result would
# not be the same in every run.

MAX_STEPS = 5_000  # of one call of the function itself
SPARE_STEPS = 50  # A mutant may take three times as many steps as the function, and this many more.
MAX_MEASURE_STEPS = 300_000  # of all calls with examples. A function that needs more is not measured.
MAX_CANDIDATE_STEPS = 1_000  # of one call with a further input
MEAN_SEARCH_STEPS = 75  # The search may take this many steps for each further input.
MAX_KILLS = 5  # A mutant is tried until this many examples kill it. That is enough to show one and hold one out.
MIN_RESULTS = 6  # If fewer examples return a value, the search adds inputs to make up for those that failed.
MAX_ADDED = 6
MAX_ADDED_TEXT = 300  # longest result of an added input, in characters

compress = __import__("itertools").compress
steps_left = type(iter(range(1))).__length_hint__
reached = set()  # the mutants whose places the function has run


class NoMutant:
    """The value of `_mutant_` for the unchanged function. `== n` is never true, and adds n to `reached`."""

    __eq__ = reached.add


def comparable(value):
    """A text that is equal for equal values."""
    if type(value) in SCALARS or "numpy" not in modules:
        text = repr(value)
        if "{" not in text and " at 0x" not in text:
            return text
    return hide_addresses(canonical_text(value))


def builder(candidate):
    """Returns a function that builds a further input anew each time, from the names of a program."""
    if candidate[:1] == b"{":  # a marshalled dict; all others are its source
        return lambda names: load_value(candidate)
    code = compile(load_value(candidate), "<examples>", "eval", 0, True)
    return lambda names: eval(code, names)


class Mutants:
    """All mutants of a job's function. Mutant 0 is the function itself."""

    def __init__(self, job):
        self.job, self.functions, self.steps = job, {}, 0
        reached.clear()
        self.examples = self.define(0)
        self.reached_by_definition = set(reached)  # such as the mutants of default values

    def define(self, number):
        """Defines a mutant in a module of its own. Returns examples that no other call has changed."""
        names = {"_mutant_": number or NoMutant(), "_compress_": compress, "_steps_": iter(range(1, MAX_STEPS))}
        names, literals = new_module("program", names), self.job.literal_examples
        execute("<mutants>", self.job.mutants, names)
        examples = map(load_value, literals) if literals else build_examples(self.job, names)
        self.functions[number] = names[self.job.function_name], names
        return examples

    def call(self, number, example, max_steps, may_raise=True):
        """Calls a mutant. Returns a text that is equal for equal results, or None if the function fails by accident or
        takes too many steps. Of an exception, only the class counts, because its message may only repeat the input."""
        function, names = self.functions[number]
        names["_steps_"] = steps = iter(range(1, max_steps))
        try:
            value = function(**example)
            return comparable(value) if steps_left(steps) else None
        except BaseException as error:
            is_result = may_raise and steps_left(steps) and is_raised_explicitly(error)
            return "!" + class_name_of(error) if is_result else None
        finally:
            self.steps += max_steps - steps_left(steps)

    def expect(self, example, max_steps=MAX_STEPS):
        """Calls the function itself. Returns its result, how many steps a mutant may take, whether the result is an
        exception, and the mutants that can have another result."""
        reached.clear()
        before = self.steps
        result = self.call(0, example, max_steps)
        max_steps = 3 * (self.steps - before) + SPARE_STEPS
        if result is None or " at 0x" in result or "<inexact " in result:  # no sample shows these
            return None, max_steps, False, ()
        return result, max_steps, result.startswith("!"), reached | self.reached_by_definition

    def kills(self, mutant, build, result, max_steps, raises):
        """Whether a mutant has another result for a further input."""
        try:
            example = build(self.functions[mutant][1])
        except Exception:  # the input needs a constant that this mutant changes
            return False
        return self.call(mutant, example, max_steps, raises) != result

    def begin(self, trial):
        """Tells the worker which mutant or input is next. If that ends the process, the worker skips it next time."""
        if self.job.is_unbuffered:
            send(b"M", number(trial))

    def measure(self, expected):
        """For each example, the mutants that it kills. None if they take too many steps."""
        killed = [[] for _ in expected]
        for mutant in range(1, self.job.mutant_count + 1):
            if self.steps > MAX_MEASURE_STEPS:
                return None
            self.begin(mutant)
            if mutant in self.job.skipped_mutants:
                continue
            try:
                examples, kills = self.define(mutant), 0
            except Exception:
                continue
            for example, (result, max_steps, raises, affected), killed_by_example in zip(examples, expected, killed):
                if mutant in affected and self.call(mutant, example, max_steps, raises) != result:
                    killed_by_example.append(mutant)
                    kills += len(result) <= MAX_ADDED_TEXT  # a prompt may leave out a longer example
                    if kills == MAX_KILLS:
                        break
        return killed

    def search(self, alive, results, min_results):
        """Tries the further inputs. Yields the useful ones: the index of each, and the mutants that it kills."""
        self.steps = 0
        # If a function has few results, each needs two examples: one to show, and one to test an answer with.
        rare = {it for it in results if results.count(it) == 1} if len(set(results)) < MIN_RESULTS <= len(results) else set()
        max_search_steps = MEAN_SEARCH_STEPS * len(self.job.candidates)
        has_results = False
        for index, candidate in enumerate(self.job.candidates):
            has_results = has_results or len(results) >= min_results and len(set(results)) > 1
            if not alive and not rare and has_results or self.steps > max_search_steps:
                return
            self.begin(self.job.mutant_count + 1 + index)
            try:
                build = builder(candidate)
                example = build(self.functions[0][1])
            except Exception:  # such as the 30th of February
                continue
            result, max_steps, raises, affected = self.expect(example, MAX_CANDIDATE_STEPS)
            if result is None or len(result) > MAX_ADDED_TEXT:
                continue
            for mutant in alive:
                if mutant in affected and self.kills(mutant, build, result, max_steps, raises):
                    break
            else:
                if result not in rare and (raises or has_results or result in results and len(results) > 2):
                    continue
            if self.kills(0, build, result, max_steps, raises):
                continue  # the result changes from call to call, so the input would make the function unstable
            affected = sorted(affected.intersection(self.functions))
            killed = [it for it in affected if self.kills(it, build, result, max_steps, raises)]
            alive = [mutant for mutant in alive if mutant not in killed]
            rare.discard(result)
            if result not in results and len(set(results)) < MIN_RESULTS <= len(results):
                rare.add(result)
            results.append(result)
            yield index, killed


def run_mutants(job, function, names):
    """Runs all mutants on the examples, and then on further inputs. Adds the inputs that `search` finds useful."""
    send(b"M", number(0))
    flush()  # the results of the calls must not get lost if a mutant ends the process
    mutants = Mutants(job)
    examples = enumerate(mutants.examples)
    expected = [(None, 0, False, ()) if index in job.skipped_examples else mutants.expect(it) for index, it in examples]
    killed = mutants.measure(expected)
    if killed is None:
        return
    alive = sorted(set(mutants.functions).difference([0], *killed))
    if alive and any(max_steps == 3 * MAX_STEPS + SPARE_STEPS for _, max_steps, _, _ in expected):
        return  # nobody knows which mutants an example kills if the function takes too many steps for it
    results = [result for result, _, raises, _ in expected if result is not None and not raises]
    found = mutants.search(alive, results, min(MIN_RESULTS, len(expected)))
    for _, (index, mutants_of_input) in zip(range(MAX_ADDED), found):
        send(b"A", number(index))
        example = builder(job.candidates[index])(names)
        send_input(example, len(killed))
        call(job, function, example)
        killed.append(mutants_of_input)
    for mutants_of_example in killed:
        send(b"K", *[number(mutant - 1) for mutant in mutants_of_example])
