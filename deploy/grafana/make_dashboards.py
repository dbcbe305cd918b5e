#!/usr/bin/env python3
"""Writes dashboards/*.json from the tables below.

A panel is a title, a unit, a kind, a description and its queries, and may end with more options for its values. A query is
an expression and its legend. For a table, the legend is the title of the values' column, or "" to hide that column.

usage: make_dashboards.py [--check]     --check fails if the files are not what this would write
"""
import json
import pathlib
import re
import sys

HERE = pathlib.Path(__file__).parent / "dashboards"
DATASOURCE = {"type": "prometheus", "uid": "prometheus"}
# In a run with parts, workers have the label run="NAME". submit and the sinks have run="NAME.part-K-of-N", and the names of
# the queues begin with that. Selecting NAME selects all of them, and selecting a part selects only that part.
PART = r"(\\.part-[0-9]+-of-[0-9]+)?"
RUN = f'run=~"($run){PART}"'
# The servers and sandboxes of standing workers serve all runs, so they are shown with each.
WITH_STANDING = f'run=~"($run){PART}|_standing"'
I = f'{WITH_STANDING}, instance=~"$instance"'
ALERT_NAMES = "|".join(re.findall(r"- alert: (\w+)", (HERE.parent.parent / "prometheus/alerts.yml").read_text()))


def queues(names: str) -> str:
    """Selects the queues of the run whose names end in one of `names`, which is a regular expression."""
    return rf'queue=~"($run){PART}\\.({names})"'


def last(metric: str, by: str = "run", labels: str = "") -> str:
    """The last value of each part in the time range, also after its process has ended.

    A restarted sink may be another instance. It counts the work of earlier ones too, so instances are not added up.
    """
    return f"max by ({by}) (last_over_time({metric}{{{RUN}{labels}}}[$__range]))"


def now(metric: str) -> str:
    """The current value of each part."""
    return f"max by (run) ({metric}{{{RUN}}})"


def whole(parts: str, combine: str = "sum") -> str:
    """Combines the values of the parts of each run. The result has the run's name in the label `whole_run`."""
    return f'{combine} by (whole_run) (label_replace({parts}, "whole_run", "$1", "run", "(.+?){PART}"))'


def cost(function: str, window: str) -> str:
    """Applies `rate` or `increase` to the cost of each worker."""
    return f"sum by (run) ({function}(case2code_llm_cost_total{{{I}}}[{window}]))"


def colours(base: str, *steps: tuple[float, str]) -> dict[str, object]:
    """Gives a value the colour of the last step that it reaches. Without this, Grafana shows values from 80 on in red."""
    return {"thresholds": {"mode": "absolute", "steps": [{"value": value, "color": colour} for value, colour in ((None, base), *steps)]}}


def finished_at(value: int) -> dict[str, object]:
    """Shows the word "finished" instead of this value."""
    return {"mappings": [{"type": "value", "options": {str(value): {"text": "finished", "color": "green", "index": 0}}}]}


QUEUES = queues("functions|inputs|outcomes|repairs|reviews|attempts")
OUTCOMES = last("case2code_sink_outcomes_total")
# The sink knows the number of items only when submit has ended. Until then, submit has an estimate.
ITEMS = f"({last('case2code_sink_items')} > 0 or {last('case2code_submit_expected_items')} > 0)"
FINISHED = f"({last('case2code_sink_items')} > 0) == {OUTCOMES}"
ITEMS_LEFT = whole(f"{ITEMS} - ({OUTCOMES} or 0 * {ITEMS})")
# `rate` would be too low while a series is younger than its window. Sinks that have ended do not count.
PACE = whole(f"max by (run) (deriv(case2code_sink_outcomes_total{{{RUN}}}[5m]) and case2code_sink_outcomes_total{{{RUN}}})")
ACCEPTED = whole(last("case2code_sink_accepted_total"))
REJECTED = last("case2code_sink_rejected_total", "run, stage, reason")
COST = ("Cost in the time range", "short", "stat",
        "What the tokens of the selected time range have cost, in the currency of --price. It is an estimate, because tokens before a worker's first scrape and after its last one are not seen.",
        [(cost("increase", "$__range"), "{{run}}")], {"noValue": "needs --price", "decimals": 2})

PIPELINE = [
    ("Time left", "s", "stat", "How long the remaining items take at the pace of the last five minutes. Until submit has ended, their number is an estimate.",
     [(f"({ITEMS_LEFT} > 0) / ({PACE} > 0) or {ITEMS_LEFT} == 0", "{{whole_run}}")], {"noValue": "unknown", **finished_at(0)}),
    ("Items done", "percentunit", "stat", "The share of the items whose outcome is on disk. Until submit has ended, the number of items is an estimate.",
     [(f"clamp_max({whole(OUTCOMES)} / {whole(ITEMS)}, 1)", "{{whole_run}}")], {"noValue": "unknown", "max": 1}),
    ("Samples written", "locale", "stat", "The samples in finished shards. You can use them while the run goes on.",
     [(whole(last("case2code_sink_samples_total")), "{{whole_run}}")]),
    ("Yield", "percentunit", "stat", "The share of the items in finished shards that became samples.",
     [(f"{ACCEPTED} / ({ACCEPTED} + {whole(REJECTED)} > 0)", "{{whole_run}}")], {"noValue": "no shard yet", "max": 1}),
    COST,
    ("Since the last outcome", "s", "stat", "How long ago the sink wrote an outcome; with parts, the sink that has waited longest. After some minutes, ask `case2code status` why.",
     [(whole(f"0 * ({FINISHED}) - 1 or clamp_min(time() - {last('case2code_sink_last_progress_timestamp_seconds')}, 0)", "max"), "{{whole_run}}")],
     {**colours("green", (120, "orange"), (600, "red")), **finished_at(-1)}),
    ("Tokens of the run", "short", "stat", "What a run has used since its start, with all its workers, parts and restarts.",
     [(whole(last("case2code_run_usage", labels=', measure="tokens"')), "{{whole_run}}")], {"noValue": "needs run --fleet"}),
    ("Cost of the run", "short", "stat", "What these tokens have cost, in the currency of --price.",
     [(whole(last("case2code_run_usage", labels=', measure="cost"')), "{{whole_run}}")], {"noValue": "needs --price", "decimals": 2}),
    ("Alerts", "short", "table", "The alerts of all runs that fire, or will fire if nothing changes (`pending`). docs/fleet.md says what to do.",
     [(f'max by (alertname, alertstate, run, instance, queue, program, host, setting, endpoint) (ALERTS{{alertname=~"{ALERT_NAMES}"}})', "")], {"noValue": "none"}),
    ("Processes", "short", "table", "How many processes of each program and version are running. If two versions stay for long, finish the upgrade.",
     [(f"count by (process, version) (group by (process, version, instance) (case2code_process_info{{{RUN}}}))", "processes")], {"noValue": "none"}),
    ("Records a second, by stage", "ops", "timeseries", "The slowest stage sets the pace. With reviews, each function passes the workers several times.",
     [(f"sum by (stage) (rate(case2code_stage_done_total{{{I}}}[$__rate_interval]))", "{{stage}}"),
      (f"sum(rate(case2code_sink_outcomes_total{{{I}}}[$__rate_interval]))", "sink"),
      (f"sum(rate(case2code_submit_items_total{{{I}}}[$__rate_interval]))", "submit")]),
    ("Load of LLM servers and sandboxes", "percentunit", "timeseries", "The line near 100 % is the bottleneck. Add GPUs for the LLM servers, or worker-exec for the sandboxes. If LLM servers are down, start them first.",
     [(f"sum(case2code_llm_in_flight{{{I}}}) / sum(case2code_llm_limit{{{I}}})", "LLM servers"),
      (f"sum(avg_over_time(case2code_exec_slots_busy{{{I}}}[1m])) / sum(case2code_exec_slots{{{I}}})", "sandboxes"),
      (f"avg(case2code_llm_resting{{{I}}})", "LLM servers down")]),
    ("Messages in queues", "short", "timeseries", "The messages that wait or are being processed. The stage that reads the longest queue is the bottleneck.",
     [(f"sum by (queue) (rabbitmq_detailed_queue_messages{{{QUEUES}}})", "{{queue}}")]),
    ("Time for one record", "s", "timeseries", "The median and the 90th percentile, without the time in queues. If it grows at the same load, the service behind the stage is slow.",
     [(f"histogram_quantile(0.5, sum by (stage, le) (rate(case2code_stage_duration_seconds_bucket{{{I}}}[$__rate_interval])))", "{{stage}} 50 %"),
      (f"histogram_quantile(0.9, sum by (stage, le) (rate(case2code_stage_duration_seconds_bucket{{{I}}}[$__rate_interval])))", "{{stage}} 90 %")]),
    ("Rejected, by reason", "short", "timeseries", "What submit and the workers have rejected in the 15 minutes before each point. If one reason dominates, read its rows in rejected/.",
     [(f"sum by (stage, outcome) (increase(case2code_stage_done_total{{{I}, outcome!~\"pass|repair|review\"}}[15m])) > 0", "{{stage}}: {{outcome}}"),
      (f"sum by (outcome) (increase(case2code_submit_items_total{{{I}, outcome!=\"function\"}}[15m])) > 0", "collect: {{outcome}}")]),
    ("Rejected in written shards", "short", "bargauge", "Why items became no samples, since the start of the run. This includes the reasons of the sink.",
     [(f"sum by (stage, reason) ({REJECTED}) > 0", "{{stage}}: {{reason}}")], {"noValue": "none"}),
    ("Yield over time", "percentunit", "timeseries", "The share of the items in finished shards that became samples, for each sink that is running.",
     [(f"{now('case2code_sink_accepted_total')} / ({now('case2code_sink_accepted_total')} + sum by (run) (max by (run, stage, reason) (case2code_sink_rejected_total{{{RUN}}})))", "{{run}}")]),
    ("Duplicates and dead letters", "short", "timeseries", "Duplicates come after a lost connection and do no harm. `case2code dead` explains the dead letters.",
     [(whole(now("case2code_sink_duplicates_total")), "{{whole_run}}: duplicates"),
      (whole(now("case2code_sink_set_aside_total")), "{{whole_run}}: dead letters")]),
    ("Shards", "short", "timeseries", "The shards of the sinks that are running. An open shard waits for outcomes. If there are more and more, see `case2code status`.",
     [(whole(now("case2code_sink_shards_total")), "{{whole_run}}: written"), (whole(now("case2code_sink_open_shards")), "{{whole_run}}: open")]),
    ("Failed attempts", "ops", "timeseries", "With `unavailable`, the LLM server or the sandbox is down. With `failed`, it works but fails for some records.",
     [(f"sum by (stage, reason) (rate(case2code_stage_failed_total{{{I}}}[$__rate_interval]))", "{{stage}}: {{reason}}")]),
    ("Free disk space of the sink", "bytes", "timeseries", "The alert SinkDisk fires below 5 GB.",
     [(f"min by (run) (case2code_sink_disk_free_bytes{{{RUN}}})", "{{run}}")]),
    ("Disk errors", "ops", "timeseries", "Failed attempts of the sink to write. It tries again and loses nothing. `case2code status` names the cause.",
     [(f"sum by (run) (rate(case2code_sink_disk_errors_total{{{RUN}}}[$__rate_interval]))", "{{run}}")]),
    ("submit waits for the workers", "bool", "timeseries", "submit waits while the queues hold --in-flight messages. The line ends when submit does.",
     [(now("case2code_submit_window_full"), "{{run}}")]),
]
NO_REVIEWS = {"noValue": "no reviews"}
LLM = [
    COST,
    ("Prompt tokens in the time range", "short", "stat", "The prompt tokens that the servers have counted, including those from their prefix cache.",
     [(f"sum by (run) (increase(case2code_llm_prompt_tokens_total{{{I}}}[$__range]))", "{{run}}")]),
    ("Completion tokens in the time range", "short", "stat", "The tokens that the servers have written.",
     [(f"sum by (run) (increase(case2code_llm_completion_tokens_total{{{I}}}[$__range]))", "{{run}}")]),
    ("Requests for each record", "short", "stat", "A record is a function or one step of its review, and ideally needs one request. If it needs more, see the panel \"Asked again, by reason\".",
     [(f"sum(increase(case2code_llm_calls_total{{{I}}}[$__range])) / (sum(increase(case2code_stage_done_total{{{I}, stage=\"write-inputs\"}}[$__range])) > 0)", "requests")], {"decimals": 2}),
    ("Cost an hour", "short", "timeseries", "What an hour costs at the current pace, in the currency of --price.",
     [(f"3600 * {cost('rate', '$__rate_interval')}", "{{run}}")], {"noValue": "needs --price"}),
    ("Requests at the servers, of the limit", "percentunit", "timeseries", "Near 100 %: the servers are kept as full as they can be, more GPUs make it faster. Far below with a long queue: this client is held up.",
     [(f"sum by (endpoint) (case2code_llm_in_flight{{{I}}}) / sum by (endpoint) (case2code_llm_limit{{{I}}})", "{{endpoint}}")]),
    ("Requests at the servers", "short", "timeseries", "In flight and the adaptive limit. A limit that falls: the server is full.",
     [(f"sum by (endpoint) (case2code_llm_in_flight{{{I}}})", "{{endpoint}}"), (f"sum by (endpoint) (case2code_llm_limit{{{I}}})", "{{endpoint}} limit")]),
    ("Tokens a second", "short", "timeseries", "The tokens that the servers read and write. If these stop growing with the load, the servers are full.",
     [(f"sum(rate(case2code_llm_prompt_tokens_total{{{I}}}[$__rate_interval]))", "prompt"),
      (f"sum(rate(case2code_llm_completion_tokens_total{{{I}}}[$__rate_interval]))", "completion"),
      (f"sum(rate(case2code_llm_cached_tokens_total{{{I}}}[$__rate_interval]))", "of the prompt, cached by the server")]),
    ("Time to an answer", "s", "timeseries", "Median and 90 %. Grows with load: compare with the tokens a second.",
     [(f"histogram_quantile(0.5, sum by (endpoint, le) (rate(case2code_llm_answer_seconds_bucket{{{I}}}[$__rate_interval])))", "{{endpoint}} 50 %"),
      (f"histogram_quantile(0.9, sum by (endpoint, le) (rate(case2code_llm_answer_seconds_bucket{{{I}}}[$__rate_interval])))", "{{endpoint}} 90 %")]),
    ("Functions that wait", "short", "timeseries", "The messages that wait for worker-llm or are being processed there.",
     [(f"sum by (queue) (rabbitmq_detailed_queue_messages{{{queues('functions|functions[.]retry|repairs|reviews|attempts')}}})", "{{queue}}")]),
    ("Requests that wait for a server", "short", "timeseries", "Requests that wait on average. More workers only make this longer once the servers are full.",
     [(f"sum by (model) (rate(case2code_llm_waiting_seconds_total{{{I}}}[$__rate_interval]))", "{{model}}")]),
    ("Calls and retries", "ops", "timeseries", "Retries that go on: look at that server's log.",
     [(f"sum by (endpoint) (rate(case2code_llm_calls_total{{{I}}}[$__rate_interval]))", "{{endpoint}}"),
      (f"sum by (endpoint) (rate(case2code_llm_retries_total{{{I}}}[$__rate_interval]))", "{{endpoint}} again")]),
    ("Servers that are down", "short", "timeseries", "How many workers send no requests to this server because it has failed.",
     [(f"sum by (endpoint) (case2code_llm_resting{{{I}}})", "{{endpoint}}")]),
    ("Asked again, by reason", "ops", "timeseries", "Many `salvaged`: raise --max-tokens.",
     [(f"sum by (reason) (rate(case2code_writer_asked_again_total{{{I}}}[$__rate_interval]))", "{{reason}}")]),
    ("Functions that got inputs, by method", "ops", "timeseries", "If most are `salvaged` or `repaired`, try --structured json.",
     [(f"sum by (method) (rate(case2code_writer_written_total{{{I}}}[$__rate_interval]))", "{{method}}")]),
    ("Repairs", "ops", "timeseries", "Few that give inputs: --repair 0 saves their tokens.",
     [(f"sum by (cause, outcome) (rate(case2code_writer_repairs_total{{{I}}}[$__rate_interval]))", "{{cause}}: {{outcome}}")]),
    ("Workers that review", "percentunit", "timeseries", "A worker does not review if --review is off or its model has failed the test. Its log says which.",
     [(f"avg by (model) (case2code_review_enabled{{{I}}})", "{{model}}")]),
    ("Tokens a second, by step", "short", "timeseries", "Prompt and completion tokens for derived functions, inputs, repairs and the steps of a review.",
     [(f'sum by (step) (rate(case2code_llm_step_tokens_total{{{I}, kind!="cached"}}[$__rate_interval]))', "{{step}}")]),
    ("Derived functions", "ops", "timeseries", "With --derive, the model has two tries for each seed. An answer is `refused` if it has no new function that can run alone.",
     [(f'sum by (outcome) (rate(case2code_review_checks_total{{{I}, check="derive"}}[$__rate_interval]))', "{{outcome}}")], NO_REVIEWS),
    ("Variants", "ops", "timeseries", "With --variants: the variants that are made, and the functions with switches that are taken. A function gives fewer than were asked for if its other settings are skipped.",
     [(f'sum(rate(case2code_review_checks_total{{{I}, check="variants"}}[$__rate_interval]))', "variants"),
      (f'sum(rate(case2code_review_checks_total{{{I}, check="derive", outcome="taken"}}[$__rate_interval]))', "functions")], NO_REVIEWS),
    ("Review: verdicts of the model", "ops", "timeseries", "The model keeps a function (`usable`) or names its fault. If many answers are `cut_off`, raise --max-tokens.",
     [(f'sum by (outcome) (rate(case2code_review_answers_total{{{I}, step="review"}}[$__rate_interval]))', "{{outcome}}")], NO_REVIEWS),
    ("Review: rewrites", "ops", "timeseries", "The sandbox compares each rewrite with its original. If most are `refused`, the model is too weak.",
     [(f'sum by (outcome) (rate(case2code_review_checks_total{{{I}, check="rewrite"}}[$__rate_interval]))', "{{outcome}}")], NO_REVIEWS),
    ("Review: generators and questions", "ops", "timeseries", "The sandbox checks each generator of fresh inputs. If most are `refused`, rewards rest on the search. `shown` counts the questions of blind readers that prompts answer.",
     [(f'sum by (check, outcome) (rate(case2code_review_checks_total{{{I}, check=~"generator|questions"}}[$__rate_interval]))', "{{check}}: {{outcome}}")], NO_REVIEWS),
    ("Review: blind attempts", "ops", "timeseries", "The model tries to solve each sample from its prompt alone. If the attempt has `differed`, the prompt gains an example. `failed` marks hard samples.",
     [(f'sum by (outcome) (rate(case2code_review_checks_total{{{I}, check="attempt"}}[$__rate_interval]))', "{{outcome}}")], NO_REVIEWS),
    ("Review: answers in later steps", "ops", "timeseries", "The model's answers for repairs of a `generator`, for blind attempts (`attempt`), about their `questions` and about finds of the search (`calls`). If many are `cut_off`, raise --max-tokens.",
     [(f'sum by (step, outcome) (rate(case2code_review_answers_total{{{I}, step!="review"}}[$__rate_interval]))', "{{step}}: {{outcome}}")], NO_REVIEWS),
]
EXECUTION = [
    ("Programs a second, by how they ended", "ops", "timeseries", "`done` and `ended` are normal. Many `wall`: the machine is overloaded, lower --slots.",
     [(f"sum by (outcome) (rate(case2code_exec_programs_total{{{I}}}[$__rate_interval]))", "{{outcome}}")]),
    ("Slots in use", "percentunit", "timeseries", "Near 100 % with a queue: add worker-exec.",
     [(f"sum by (instance) (case2code_exec_slots_busy{{{I}}}) / sum by (instance) (case2code_exec_slots{{{I}}})", "{{instance}}")]),
    ("Time of a program", "s", "timeseries", "By the clock. Grows with more slots than cores.",
     [(f"histogram_quantile(0.5, sum by (le) (rate(case2code_exec_program_seconds_bucket{{{I}}}[$__rate_interval])))", "50 %"),
      (f"histogram_quantile(0.99, sum by (le) (rate(case2code_exec_program_seconds_bucket{{{I}}}[$__rate_interval])))", "99 %")]),
    ("Sandboxes made", "ops", "timeseries", "Opened and failed. Failed above 0: run `case2code doctor` there.",
     [(f"sum(rate(case2code_exec_sandbox_open_seconds_count{{{I}}}[$__rate_interval]))", "opened"),
      (f"sum(rate(case2code_exec_sandboxes_failed_total{{{I}}}[$__rate_interval]))", "failed")]),
    ("Sandboxes retired, by reason", "short", "timeseries", "`used_up` is normal. `anomaly` and `failed_check`: a program broke its sandbox.",
     [(f"sum by (reason) (increase(case2code_exec_sandboxes_retired_total{{{I}}}[15m]))", "{{reason}}")]),
    ("Opening a sandbox, 90 %", "s", "timeseries", "Above a few seconds: the engine is overloaded. Empty while none opens.",
     [(f"histogram_quantile(0.9, sum by (le) (rate(case2code_exec_sandbox_open_seconds_bucket{{{I}}}[15m])))", "open")]),
]
BY_LEVEL = f"sum by (level) (rate(case2code_serve_answers_total{{{I}, outcome!=\"unknown\"}}[$__rate_interval]))"
REWARDS = [
    ("Mean reward, by level", "percentunit", "timeseries", "Near 100 %: derive the next level. Near 0: go back one, or begin with `partial`.",
     [(f"sum by (level) (rate(case2code_serve_reward_total{{{I}}}[$__rate_interval])) / ({BY_LEVEL} > 0)", "level {{level}}")]),
    ("Answers a second", "ops", "timeseries", "`unknown` answers could not be scored. The server's log says why.",
     [(f"sum by (level, outcome) (rate(case2code_serve_answers_total{{{I}}}[$__rate_interval]))", "level {{level}}: {{outcome}}")]),
    ("Uses of tools for each answer", "short", "timeseries", "Many with the outcome `error`: the model garbles its calls.",
     [(f"sum by (level, tool, outcome) (rate(case2code_serve_tool_uses_total{{{I}}}[$__rate_interval])) / on (level) group_left () ({BY_LEVEL} > 0)", "level {{level}}: {{tool}} {{outcome}}")]),
    ("Time to score an answer, 90 %", "s", "timeseries", "It grows if answers hang, or if the sandboxes are busy.",
     [(f"histogram_quantile(0.9, sum by (level, le) (rate(case2code_serve_scoring_seconds_bucket{{{I}}}[$__rate_interval])))", "level {{level}}")]),
    ("Curriculum: functions at each level", "short", "timeseries", "With --curriculum. Levels -6 to -1 have small functions. Level 0 has no rule, and level 8 has six. If all small ones stay at -6, fine-tune the trainee first.",
     [(f"max by (level) (case2code_curriculum_functions{{{I}}})", "level {{level}}")]),
    ("Curriculum: groups of rewards", "ops", "timeseries", "GRPO learns only from groups that are `mixed`.",
     [(f"sum by (outcome) (rate(case2code_curriculum_groups_total{{{I}}}[$__rate_interval]))", "{{outcome}}")]),
    ("Requests to `case2code serve`", "ops", "timeseries", "By path and HTTP status. 503 and 504: the server is full, and clients try again. Add worker-exec.",
     [(f"sum by (path, status) (rate(case2code_serve_requests_total{{{I}}}[$__rate_interval]))", "{{path}} {{status}}")]),
    ("Time of a request to `case2code serve`", "s", "timeseries", "Median and 99 %. It grows if requests wait for a sandbox.",
     [(f"histogram_quantile(0.5, sum by (path, le) (rate(case2code_serve_request_seconds_bucket{{{I}}}[$__rate_interval])))", "{{path}} 50 %"),
      (f"histogram_quantile(0.99, sum by (path, le) (rate(case2code_serve_request_seconds_bucket{{{I}}}[$__rate_interval])))", "{{path}} 99 %")]),
]
BROKER = [
    ("Ready", "short", "timeseries", "Messages that wait, by queue.",
     [(f"sum by (queue) (rabbitmq_detailed_queue_messages_ready{{{QUEUES}}})", "{{queue}}")]),
    ("Unacknowledged", "short", "timeseries", "What consumers hold.",
     [(f"sum by (queue) (rabbitmq_detailed_queue_messages_unacked{{{QUEUES}}})", "{{queue}}")]),
    ("Consumers", "short", "timeseries", "0 with messages that wait: the alert QueueWithoutConsumers.",
     [(f"sum by (queue) (rabbitmq_detailed_queue_consumers{{{QUEUES}}})", "{{queue}}")]),
    ("Dead letters and retries", "short", "timeseries", "`case2code dead` explains the messages in `.dead`. Those in `.retry` return to their queue after 5 seconds.",
     [(f"sum by (queue) (rabbitmq_detailed_queue_messages{{{queues('dead|[a-z]+[.]retry')}}})", "{{queue}}")]),
    ("Publishes", "ops", "timeseries", "By queue and outcome. Failures that go on: the broker refuses or is out of reach.",
     [(f"sum by (queue, outcome) (rate(case2code_broker_publishes_total{{{I}}}[$__rate_interval]))", "{{queue}} {{outcome}}")]),
    ("Confirm, 99 %", "s", "timeseries", "Above a second: the broker's disk is too slow, or an alarm blocks it.",
     [(f"histogram_quantile(0.99, sum by (queue, le) (rate(case2code_broker_confirm_seconds_bucket{{{I}}}[$__rate_interval])))", "{{queue}}")]),
    ("Publishes in flight", "short", "timeseries", "Above 0 with no confirms: the alert PublisherBlocked.",
     [(f"sum by (instance) (case2code_broker_publishes_in_flight{{{I}}})", "{{instance}}")]),
    ("Broker memory", "bytes", "timeseries", "At the limit it blocks publishers.",
     [("rabbitmq_process_resident_memory_bytes", "used"), ("rabbitmq_resident_memory_limit_bytes", "limit")]),
    ("Broker disk", "bytes", "timeseries", "At the limit it blocks publishers.",
     [("rabbitmq_disk_space_available_bytes", "free"), ("rabbitmq_disk_space_available_limit_bytes", "limit")]),
    ("Connections", "short", "timeseries", "Each process has two connections to the broker.", [("rabbitmq_connections", "connections")]),
]


def variable(name: str, query: str) -> dict[str, object]:
    return {"name": name, "label": name, "type": "query", "datasource": DATASOURCE,
            "query": {"query": query, "refId": name}, "definition": query, "refresh": 2, "multi": True, "includeAll": True,
            "allValue": ".*", "current": {"text": "All", "value": "$__all"}, "sort": 1}


LAST_VALUE = {"calcs": ["lastNotNull"], "values": False}
OPTIONS = {
    "stat": {"reduceOptions": LAST_VALUE, "colorMode": "value", "graphMode": "none"},
    "bargauge": {"reduceOptions": LAST_VALUE, "orientation": "horizontal", "displayMode": "basic"},
    "table": {"showHeader": True},
    "timeseries": {"legend": {"showLegend": True, "displayMode": "table", "placement": "right", "calcs": ["lastNotNull", "max"]}},
}
SIZES = {"stat": (4, 4), "table": (12, 6)}


def panel(title: str, unit: str, kind: str, description: str, queries: list[tuple[str, str]],
          more: dict[str, object] | None = None) -> dict[str, object]:
    is_range = kind == "timeseries"
    defaults = {"unit": unit, "min": 0, "color": {"mode": "palette-classic" if is_range else "thresholds"}, **colours("blue")}
    made = {"title": title, "type": kind, "description": description, "datasource": DATASOURCE,
            "fieldConfig": {"defaults": {**defaults, **(more or {})}, "overrides": []}, "options": OPTIONS[kind],
            "targets": [{"refId": chr(65 + k), "expr": expr, "legendFormat": legend, "instant": not is_range, "range": is_range,
                         "format": "table" if kind == "table" else "time_series", "datasource": DATASOURCE}
                        for k, (expr, legend) in enumerate(queries)]}
    if kind == "table":
        [(_, column)] = queries
        columns = {"excludeByName": {"Time": True, "Value": not column}, "renameByName": {"Value": column}}
        made["transformations"] = [{"id": "organize", "options": columns}]
        # `noValue` is meant for a table without rows. Grafana would also print it for each label that a row lacks.
        as_text = [{"id": "noValue", "value": ""}, {"id": "unit", "value": "string"}]
        made["fieldConfig"]["overrides"] = [{"matcher": {"id": "byType", "options": "string"}, "properties": as_text}]
    if kind == "bargauge":
        # Grafana hides the name of a single bar, unless the panel sets one.
        [(_, legend)] = queries
        made["fieldConfig"]["defaults"]["displayName"] = re.sub(r"\{\{(\w+)\}\}", r"${__field.labels.\1}", legend)
    return made


def dashboard(uid, title, rows):
    panels, x, y, line = [], 0, 0, 0
    for number, row in enumerate(rows, 1):
        width, height = SIZES.get(row[2], (12, 8))
        if x + width > 24 or height != line:
            x, y = 0, y + line
        panels.append({"id": number, **panel(*row), "gridPos": {"x": x, "y": y, "w": width, "h": height}})
        x, line = x + width, height
    links = [{"type": "dashboards", "title": "Case2Code", "tags": ["case2code"], "asDropdown": False, "includeVars": True, "keepTime": True}]
    return {"uid": uid, "title": title, "tags": ["case2code"], "schemaVersion": 39, "editable": True, "refresh": "10s",
            "time": {"from": "now-1h", "to": "now"}, "timezone": "", "links": links, "panels": panels,
            "templating": {"list": [variable("run", "label_values(case2code_process_info, run)"),
                                    variable("instance", f"label_values(case2code_process_info{{{WITH_STANDING}}}, instance)")]}}


ALL = {"pipeline": ("Pipeline", PIPELINE), "llm": ("LLM", LLM), "execution": ("Execution", EXECUTION), "broker": ("Broker", BROKER),
       "rewards": ("Rewards", REWARDS)}
for name, (title, rows) in ALL.items():
    text = json.dumps(dashboard(f"case2code-{name}", f"Case2Code: {title}", rows), indent=1) + "\n"
    path = HERE / f"{name}.json"
    if "--check" in sys.argv:
        if path.read_text() != text:
            sys.exit(f"{path} is not what make_dashboards.py writes: run it")
    else:
        path.write_text(text)
