"""The parts of PromQL of which the panels are made."""

# In a run with parts, workers have the label run="NAME". Coordinators have run="NAME.part-K-of-N", and the names of the
# queues begin with that. Selecting NAME selects all of them, and selecting a part selects only that part.
PART = r"(\\.part-[0-9]+-of-[0-9]+)?"
RUN = f'run=~"($run){PART}", run!="_standing"'
# The servers and sandboxes of standing workers serve all runs, so they are shown for any selected run.
WITH_STANDING = f'run=~"($run){PART}|_standing"'
PROCESSES = f'{WITH_STANDING}, instance=~"$instance"'

WINDOW = "$__rate_interval"
# The same as a number. Prometheus 2 cannot divide by a duration.
WINDOW_S = f"scalar(delta(vector(time())[{WINDOW}:5s]))"


def queues(names: str) -> str:
    """Selects the queues of the run whose names end in one of `names`, which is a regular expression."""
    return rf'queue=~"($run){PART}\\.({names})"'


def growth(counter: str, labels: str = "", of: str = PROCESSES) -> str:
    """What each series of a counter has gained in the window before a point.

    A run's series are new, and often have much of their count at the first scrape. `increase` would miss that. So a new
    or restarted series counts from 0, unless its process is old and Prometheus has only just begun to see it.
    A series that has fallen was restarted within the window, and has gained something before and after that.
    """
    series = f"{counter}{{{of}{labels}}}"
    at_end = f"last_over_time({series}[{WINDOW}])"
    peak = f"max_over_time({series}[{WINDOW}])"
    at_start = f"last_over_time({series}[5m] offset {WINDOW})"
    started = f'process_start_time_seconds{{job="case2code", {WITH_STANDING}}}'
    old = f"last_over_time({started}[{WINDOW}]) < time() - {WINDOW_S} - 300"
    unseen = f"{old} unless on (instance) {started} offset {WINDOW}"
    up_to_peak = f"({peak} - {at_start} >= 0 or 1 * {peak} unless on (instance) ({unseen}))"
    return f"({up_to_peak} + {at_end} * ({at_end} < bool {peak}))"


def rate(counter: str, labels: str = "", of: str = PROCESSES) -> str:
    """The same for one second."""
    return f"{growth(counter, labels, of)} / {WINDOW_S}"


def per_second(counter: str, by: str = "", labels: str = "") -> str:
    return f"sum by ({by}) ({rate(counter, labels)})"


def quantile(share: float, histogram: str, by: str = "") -> str:
    groups = f"{by}, le" if by else "le"
    return f"histogram_quantile({share}, sum by ({groups}) {growth(f'{histogram}_bucket')})"


def mean(gauge: str) -> str:
    """The mean in the window. The last value alone would be chance in a graph of many days."""
    return f"avg_over_time({gauge}{{{PROCESSES}}}[{WINDOW}])"


def in_range(metric: str, labels: str = "") -> str:
    """The last value of each process in the time range, also after it has ended."""
    return f"last_over_time({metric}{{{RUN}{labels}}}[$__range])"


# Each coordinator counts the work of the earlier ones too, and a name can be used again. So only the newest one counts.
PROGRESS_TIME = in_range("case2code_sink_last_progress_timestamp_seconds")
NEWEST = f"topk by (run) (1, {PROGRESS_TIME})"
# One without a work folder knows no outcome until it has restored the run.
NEWEST_WITH_OUTCOMES = f"topk by (run) (1, {PROGRESS_TIME} * ({in_range('case2code_sink_outcomes_total')} > bool 0))"


def last(metric: str, by: str = "run", labels: str = "", coordinator: str = NEWEST_WITH_OUTCOMES) -> str:
    """What the coordinator of each part has said last."""
    return f"max by ({by}) ({in_range(metric, labels)} and on (run, instance) {coordinator})"


def now(metric: str) -> str:
    """The current value of each part."""
    return f"max by (run) ({metric}{{{RUN}}})"


def whole(parts: str, combine: str = "sum", by: str = "whole_run") -> str:
    """Combines the values of the parts of each run. The result has the run's name in the label `whole_run`."""
    return f'{combine} by ({by}) (label_replace({parts}, "whole_run", "$1", "run", "(.+?){PART}"))'


def usage(measure: str) -> str:
    """What each part has used since its start."""
    tokens = ', measure="tokens"'
    newest = f"topk by (run) (1, {PROGRESS_TIME} and on (run, instance) {in_range('case2code_run_usage', tokens)})"
    return last("case2code_run_usage", labels=f', measure="{measure}"', coordinator=newest)


def budget_used() -> str:
    """A coordinator without a limit may have the address of an earlier one that had a limit."""
    said = f"case2code_run_usage{{{RUN}}}"
    unlimited = f'{said} unless on (run) case2code_run_usage{{measure="share_of_limit"}}'
    return whole(f"{usage('share_of_limit')} unless on (run) ({unlimited})", "max")


def total_usage(measure: str, *of_workers: str) -> str:
    """What each run has used. A sink does not know that, so the counters of its workers stand in."""
    counted = [whole(f"increase(case2code_llm_{name}_total{{{RUN}}}[$__range])") for name in of_workers]
    return f"{whole(usage(measure))} or {' + '.join(counted)}"


def in_state(states: str) -> str:
    """The parts whose last state matches a regular expression."""
    said = last("case2code_run_state", "run, state", f', state=~"{states}"', NEWEST)
    return f"({said} == 1)"


def work(measure: str) -> str:
    """What each run adds in a second."""
    return whole(rate("case2code_run_work_total", f', measure="{measure}"', RUN))


# A sink knows only items, and their number only when submit has ended. Until then, submit has an estimate.
OUTCOMES = last("case2code_sink_outcomes_total")
ESTIMATED_ITEMS = f"max by (run) ({in_range('case2code_submit_expected_items')})"
OF_RUN = in_range("case2code_run_state", ', state="running"')
SINK_ITEMS = f"(({last('case2code_sink_items')} > 0 or {ESTIMATED_ITEMS} > 0) unless on (run) {OF_RUN})"
FINISHED_SINKS = f"(({last('case2code_sink_items')} > 0) == {OUTCOMES} unless on (run) {OF_RUN})"
ANSWERING = now("case2code_sink_last_progress_timestamp_seconds")
# The number of parts that have not begun, or have ended before the time range.
PARTS = whole(in_range("case2code_run_parts"), "max")
UNSEEN_PARTS = f"{PARTS} - {whole(NEWEST, 'count')} > 0"


def states() -> str:
    """How many parts of each run are in each state."""

    def named(state: str, parts: str) -> str:
        return f'label_replace({parts}, "state", "{state}", "", "")'

    choices = [
        in_state("finished|stopped|out_of_budget|failed"),
        f"({in_state('starting|running')} and on (run) {ANSWERING})",
        named("finished", FINISHED_SINKS),
        named("running", ANSWERING),
        named("silent", NEWEST),
    ]
    seen = whole(" or on (run) ".join(choices), "count", "whole_run, state")
    return f"{seen} or {named('parts missing in this view', UNSEEN_PARTS)}"


def share_done() -> str:
    done = last("case2code_run_functions", labels=', measure="done"')
    expected = last("case2code_run_functions", labels=', measure="expected"')
    of_functions = f"{whole(f'{done} and {expected}')} / ({whole(expected)} > 0)"
    return f"clamp_max({of_functions} or {whole(OUTCOMES)} / {whole(SINK_ITEMS)}, 1)"


def time_left() -> str:
    """That of the slowest part. It is unknown if that of any part is."""
    known = f"(0 * {in_state('finished')} or on (run) {now('case2code_run_time_left_seconds')} > 0)"
    of_runs = f"{whole(known, 'max')} unless {whole(f'{OF_RUN} unless on (run) {known}')}"
    items_left = whole(f"{SINK_ITEMS} - {OUTCOMES}")
    # `rate` would be too low while a series is younger than its window. Sinks that have ended do not count.
    outcomes = f"case2code_sink_outcomes_total{{{RUN}}}"
    pace = whole(f"max by (run) (deriv({outcomes}[5m]) and {outcomes})")
    return f"{of_runs} or ({items_left} > 0) / ({pace} > 0) or {items_left} == 0"


def idle_time() -> str:
    """Seconds since the last outcome, or -1 if none is due."""
    resting = f"{in_state('starting|finished|stopped|out_of_budget')} or {FINISHED_SINKS}"
    return whole(f"0 * ({resting}) - 1 or on (run) clamp_min(time() - {NEWEST}, 0)", "max")
