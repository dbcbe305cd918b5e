"""How `sandbox-init` has set up this runner. See `sandbox-init/src/runner.rs`."""

from __future__ import annotations


class Settings:
    def __init__(self, arguments: list[str]) -> None:
        """Reads arguments of the form `name=value`."""
        values = dict(argument.split("=", 1) for argument in arguments)
        self.has_preloaded_modules = values["has_preloaded_modules"] == "true"
        self.has_uid_per_program = values["has_uid_per_program"] == "true"
        self.has_pid_namespace_per_program = values["has_pid_namespace_per_program"] == "true"
        self.is_extended = values["is_extended"] == "true"
        self.max_tasks, self.thread_stacks_bytes = int(values["max_tasks"]), int(values["thread_stacks_bytes"])
        self.imports = values["imports"].split()
        self.libraries = [path for path in values["libraries"].split(":") if path]
        self.runner_filter = bytes.fromhex(values["runner_filter"])
        self.program_filter = bytes.fromhex(values["program_filter"])
        # The numbers of these system calls depend on the architecture.
        self.clone, self.capset, self.seccomp = int(values["clone"]), int(values["capset"]), int(values["seccomp"])
