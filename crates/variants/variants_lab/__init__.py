"""Makes the variants of a function with switches. It runs inside a sandbox, on Python 3.9 to 3.14.

`src/lab.rs` joins the modules that a job needs into one program, and drops their imports of each other. So each of
these imports is one line, and no two modules have a name in common.

- `members` runs the function with any setting of its switches.
- `survey` finds the faults that the model has to repair.
- `prepare` writes the code of a variant: `fold` sets the switches, and `branches` and `variables` remove
  what they leave behind.
- `choose` picks the examples and the tests.
"""
