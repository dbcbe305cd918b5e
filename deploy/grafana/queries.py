"""The parts of PromQL of which the panels are made."""

# In a run with parts, workers have the label run="NAME". Coordinators have run="NAME.part-K-of-N", and the names of the
# queues begin with that. Selecting NAME selects all of them, and selecting a part selects only that part.
PART = "(.part-.+-of-.+)?"
RUN = f'run=~"($run){PART}"'
# The servers and sandboxes of standing workers serve all runs, so they are shown for any selected run.
WITH_STANDING = f'run=~"($run){PART}|_standing"'
PROCESSES = f'{WITH_STANDING}, instance=~"$instance"'
WORKERS = 'run=~"$run|_standing", instance=~"$instance"'


def queues(names: str) -> str:
    """Selects the queues of the run whose names end in one of `names`, which is a regular expression."""
    return rf'queue=~"($run){PART}\\.({names})"'


def rate(counter: str, labels: str = "", of: str = WORKERS) -> str:
    """This shows a short run too, because our processes give Prometheus a 0 as the first value of each counter."""
    return f"rate({counter}{{{of}{labels}}}[$__rate_interval])"


def per_second(counter: str, by: str = "", labels: str = "", of: str = WORKERS) -> str:
    return f"sum by ({by}) ({rate(counter, labels, of)})" if by else f"sum({rate(counter, labels, of)})"


def quantile(share: float, histogram: str, by: str = "", of: str = WORKERS) -> str:
    buckets = per_second(f"{histogram}_bucket", f"{by}, le" if by else "le", of=of)
    return f"histogram_quantile({share}, {buckets})"


def mean(gauge: str) -> str:
    """The mean in the window. The last value alone would be chance in a graph of many days."""
    return f"avg_over_time({gauge}{{{WORKERS}}}[$__rate_interval])"


def in_range(metric: str, labels: str = "") -> str:
    """The last value of each process in the time range, also after it has ended."""
    return f"last_over_time({metric}{{{RUN}{labels}}}[$__range])"


def newest(time_metric: str) -> str:
    """Selects the last coordinator of each part. It counts the work of the earlier ones too."""
    return f"topk by (run) (1, last_over_time({time_metric}[$__range]))"


def total(metric: str, labels: str = "", of: str = "items") -> str:
    """What the coordinator of each part has counted last. `of` is `items` or `usage`."""
    time_metric = f'case2code_totals_time_seconds{{of="{of}"}}'
    return f"{in_range(metric, labels)} and on (run, instance) {newest(time_metric)}"


def now(metric: str) -> str:
    """The current value of each part."""
    return f"max by (run) ({metric}{{{RUN}}})"


def whole(parts: str, combine: str = "sum", by: str = "name") -> str:
    """Combines the values of the parts of each run. The result has the run's name in the label `name`."""
    return f'{combine} by ({by}) (label_replace({parts}, "name", "$1", "run", "(.+?){PART}"))'


def usage(measure: str, combine: str = "sum") -> str:
    """What each run has used since its start."""
    return whole(total("case2code_run_usage", f', measure="{measure}"', "usage"), combine)


def budget_used() -> str:
    """A coordinator without a limit may have the address of an earlier one that had a limit."""
    unlimited = 'case2code_run_usage unless on (run) case2code_run_usage{measure="share_of_limit"}'
    return f"{usage('share_of_limit', 'max')} unless {whole(unlimited)}"


def work(measure: str) -> str:
    """What each run adds in a second."""
    return whole(rate("case2code_run_work_total", f', measure="{measure}"', RUN))


def share_done() -> str:
    done, expected = (total("case2code_run_functions", f', measure="{measure}"') for measure in ("done", "expected"))
    return f"clamp_max({whole(done)} / ({whole(expected)} > 0), 1)"


LAST_PROGRESS = newest("case2code_sink_last_progress_timestamp_seconds")


def last_state(labels: str = "") -> str:
    return f"{in_range('case2code_run_state', labels)} == 1 and on (run, instance) {LAST_PROGRESS}"


def states() -> str:
    """How many parts of each run are in each state. One that has gone while it worked is `silent`."""
    ended = f'label_replace({last_state()}, "state", "silent", "state", "starting|running")'
    # A restarted Prometheus shows a coordinator at its old address too, for some minutes.
    current = f"max by (run, state) (case2code_run_state{{{RUN}}} == 1)"
    return whole(f"{current} or on (run) {ended}", "count", "name, state")


def unseen_parts() -> str:
    """The number of parts that have not begun, or have ended before the time range."""
    parts = f"max by (run) ({in_range('case2code_run_parts')})"
    return f"{whole(parts, 'max')} - {whole(parts, 'count')} > 0"


def idle_time() -> str:
    """Seconds since the last outcome, in the parts from which one is due."""
    is_due = last_state(', state=~"running|failed"')
    return whole(f"clamp_min(time() - {LAST_PROGRESS}, 0) and on (run) ({is_due})", "max")
