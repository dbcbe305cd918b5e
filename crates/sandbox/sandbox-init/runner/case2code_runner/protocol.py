"""What the runner and the worker agree on. `sandbox-init/src/protocol.rs` explains it, and a test compares the two."""

MAX_REPR_BYTES = 64 << 10
MAX_EXAMPLES = 1000
EXIT_OUT_OF_MEMORY = 71
CONTROL_FD = 3

# The kinds of jobs.
CALLS, EVALUATION, SCRIPT, SEARCH, DRAW = 0, 1, 2, 3, 4
# The goal of a round of the search, and how a call in it has ended.
MEASURE, EXPLORE, SHRINK, WEIGH = 0, 1, 2, 3
TRIAL_RETURNED, TRIAL_RAISED, TRIAL_FAILED = 0, 1, 2
# The place of a job in a stability check.
ONLY_RUN, FIRST_RUN, SECOND_RUN = 0, 1, 2

# The kinds of frames.
RESTRICTED = b"L"
DEFINED = b"P"
FAILURE = b"X"
EXAMPLE_COUNT = b"N"
CALL = b"S"
EFFECTS = b"E"
RESULT = b"R"
MUTANT = b"M"
CANDIDATE = b"C"
STEPS = b"A"
OBSERVATION = b"K"
PRINTED = b"T"
SUMMARY = b"F"
NOTE = b"W"
WAITING = b"Q"
FINISHED = b"Z"

# The first byte of a result.
RETURNED, RAISED, HIT_LIMIT = b"r", b"e", b"l"
