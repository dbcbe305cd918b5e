"""Made-up series of a fleet, for a real Prometheus. Times are seconds since ORIGIN."""

import contextlib
import pathlib
import subprocess
import tempfile

from grafana import prometheus

ORIGIN = 1_700_006_400
STATES = ("starting", "running", "finished", "stopped", "out_of_budget", "failed")
# What the workers count for each function.
COUNTERS = {
    "stage_done stage=execute outcome=pass": 1,
    "stage_done stage=write-inputs outcome=review": 3,
    "stage_done stage=write-inputs outcome=no_examples": 0.5,
    "stage_failed stage=execute reason=failed": 4,
    "llm_cost": 0.01,
    "llm_prompt_tokens": 800,
    "llm_completion_tokens": 200,
    "llm_cached_tokens": 300,
    "llm_waiting_seconds model=m": 5,
    "llm_calls endpoint=gpu": 6,
    "llm_retries endpoint=gpu": 7,
    "llm_refusals endpoint=gpu status=429": 13,
    "llm_step_tokens step=review kind=prompt": 400,
    "llm_step_tokens step=review kind=cached": 100,
    "writer_asked_again reason=salvaged": 8,
    "writer_written method=plain": 9,
    "writer_repairs cause=answer outcome=inputs": 10,
    "review_checks check=derive outcome=taken": 11,
    "review_checks check=variants outcome=made": 12,
    "review_checks check=rewrite outcome=equal": 13,
    "review_checks check=generator outcome=taken": 14,
    "review_checks check=attempt outcome=passed": 15,
    "review_answers step=review outcome=usable": 16,
    "review_answers step=calls outcome=usable": 17,
    "exec_programs outcome=done": 18,
    "exec_sandboxes_failed": 19,
    "exec_sandboxes_retired reason=used_up": 20,
    "broker_publishes queue=inputs outcome=confirmed": 21,
    "serve_answers level=1 outcome=won": 4,
    "serve_answers level=1 outcome=unknown": 1,
    "serve_reward level=1": 3,
    "serve_tool_uses level=1 tool=call outcome=result": 8,
    "serve_requests path=/verify status=200": 22,
    "curriculum_groups outcome=mixed": 23,
}
# Each has one time of up to 10 seconds for each function.
HISTOGRAMS = {
    "stage_duration": "stage=execute",
    "llm_answer": "endpoint=gpu",
    "exec_program": "",
    "exec_sandbox_open": "",
    "broker_confirm": "queue=inputs",
    "serve_scoring": "level=1",
    "serve_request": "path=/verify",
}
OF_STANDING_WORKER = {
    "process_info process=worker version=1": 1,
    "llm_in_flight endpoint=gpu": 6,
    "llm_limit endpoint=gpu": 8,
    "llm_resting endpoint=gpu": 0,
    "exec_slots": 4,
    "exec_slots_busy": 1,
    "broker_publishes_in_flight": 2,
    "review_enabled model=m": 1,
    "curriculum_functions level=1": 9,
}
OF_BROKER = {
    "detailed_queue_messages queue=a.functions": 5,
    "detailed_queue_messages queue=a.part-1-of-2.dead": 1,
    "detailed_queue_messages queue=another.functions": 70,
    "detailed_queue_messages_ready queue=a.functions": 3,
    "detailed_queue_messages_unacked queue=a.functions": 2,
    "detailed_queue_consumers queue=a.functions": 4,
}
NODES = ("node-1", "node-2", "node-3")
OF_EACH_NODE = {
    "process_resident_memory_bytes": 10,
    "resident_memory_limit_bytes": 20,
    "disk_space_available_bytes": 40,
    "disk_space_available_limit_bytes": 30,
    "connections": 6,
}


class MadeUpFleet:
    """Each run finishes one function in a second, which costs 1,000 tokens or 0.01. Three of four give a sample."""

    def __init__(self, scrape_s, end):
        self.scrape_s, self.lines = scrape_s, []
        standing = "run=_standing instance=worker"
        for series, value in OF_STANDING_WORKER.items():
            self.add(f"case2code_{series} {standing}", 0, end, value)
        for series, value in OF_BROKER.items():
            self.add(f"rabbitmq_{series}", 0, end, value)
        for node in NODES:
            for series, value in OF_EACH_NODE.items():
                self.add(f"rabbitmq_{series} instance={node}", 0, end, value)

    def add(self, series, since, until, value, factor=1, is_new=False):
        """Adds the scrapes from `since` to the first one after `until`. `value` may be a function of the time.

        A new counter is 0 at its first scrape, and its process waits for a second one.
        """
        name, *pairs = series.split()
        labels = ",".join('{}="{}"'.format(*pair.split("=")) for pair in pairs)
        first = since + (2 - since) % self.scrape_s
        for at in range(first, max(until, first + is_new) + self.scrape_s, self.scrape_s):
            number = factor * (value(min(at, until)) if callable(value) else value) * (not is_new or at > first)
            self.lines.append((at, f"{name}{{{labels}}} {number} {ORIGIN + at}\n"))

    def workers(self, run, since, until, before=0):
        def done(at):
            return before + at - since

        own = f"run={run} instance=worker"
        for series, factor in COUNTERS.items():
            name, _, labels = series.partition(" ")
            self.add(f"case2code_{name}_total {labels} {own}", since, until, done, factor, is_new=not before)
        for name, labels in HISTOGRAMS.items():
            for part in ("bucket le=10", "bucket le=+Inf", "count"):
                self.add(f"case2code_{name}_seconds_{part} {labels} {own}", since, until, done, is_new=not before)

    def coordinator(self, run, since, until, total, last_state, before=0):
        def add(series, value, factor=1, is_new=False):
            self.add(f"case2code_{series} run={run} instance=pod-{run}-{since}", since, until, value, factor, is_new)

        for series, factor in {
            "functions_total": 1,
            "samples_total": 0.75,
            "accepted_total": 0.75,
            "rejected_total stage=assemble reason=buggy": 0.25,
            "rejected_total stage=collect reason=getter": 39,
        }.items():
            add(f"sink_{series}", lambda at: before + at - since, factor)
        add("sink_last_progress_timestamp_seconds", lambda at: ORIGIN + at)
        if before or until > since:
            add("totals_time_seconds of=items", lambda at: ORIGIN + at)
        gauges = {"shards_total": 7, "open_shards": 2, "duplicates_total": 3, "set_aside_total": 1}
        for name, value in {**gauges, "disk_free_bytes": 9e9}.items():
            add(f"sink_{name}", value)
        add("sink_disk_errors_total", 0, is_new=True)

        usage = {"tokens": 1000, "prompt_tokens": 800, "completion_tokens": 200, "requests": 6, "cost": 0.01}
        for measure, factor in {**usage, "share_of_limit": 0.5 / total}.items():
            add(f"run_usage measure={measure}", lambda at: before + at - since, factor)
        add("totals_time_seconds of=usage", lambda at: ORIGIN + at)
        add("run_functions measure=done", lambda at: before + at - since)
        add("run_functions measure=expected", total)
        add("run_time_left_seconds", lambda at: total - before - at + since if at < until else float("nan"))
        add("run_work_total measure=functions", lambda at: at - since, is_new=True)
        add("run_work_total measure=cost", lambda at: at - since, 0.01, is_new=True)
        add("submit_items_total outcome=getter", lambda at: at - since, 40, is_new=True)
        add("submit_window_full", 1)
        add("run_parts", int(run.partition("-of-")[2] or 1))
        for state in STATES:
            add(f"run_state state={state}", lambda at, own=state: own == (last_state if at == until else "running"))

    @contextlib.contextmanager
    def served(self):
        """Yields the URL of a Prometheus with these series."""
        with tempfile.TemporaryDirectory() as name:
            folder = pathlib.Path(name)
            self.lines.sort(key=lambda line: line[0])
            (folder / "series").write_text("".join(line for _, line in self.lines) + "# EOF\n")
            command = "promtool tsdb create-blocks-from --quiet --max-block-duration=2000h openmetrics series tsdb"
            subprocess.run(command.split(), cwd=folder, check=True)
            with prometheus(folder, {}) as server:
                yield server
