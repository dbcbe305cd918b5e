"""Does the part of making variants that runs or parses a user's code. It runs inside a sandbox, on Python 3.9 to 3.14.

`src/lab.rs` has its modules compiled once, and sends them with each job.

- `members` runs the function with any setting of its switches.
- `survey` finds its faults, and tells which settings have the same result on a call.
- `prepare` writes the code of a variant: `fold` sets the switches, and `branches`, `variables` and `detours` remove
  what they leave behind.
- `measure` runs that code and its mutants, and makes sure that the tests are fair.
"""
