"""Runs after a program, and evaluates expressions with its names. `lazy.rs` explains what they are for."""


def __evaluate__(imports: str, expression: str, max_steps: int) -> object:
    import builtins
    import sys

    class TooManySteps(builtins.BaseException):
        pass

    def count_step(_frame: object, _event: str, _argument: object) -> "sys.TraceFunction":  # type: ignore[name-defined]
        nonlocal max_steps
        max_steps -= 1
        if max_steps < 0:
            raise TooManySteps
        return count_step

    names = builtins.globals().copy()
    builtins.exec(imports, names)
    sys.settrace(count_step)
    try:
        return builtins.eval(expression, names)
    finally:
        sys.settrace(None)
