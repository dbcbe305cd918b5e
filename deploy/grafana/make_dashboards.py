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

from queries import (PROCESSES as I, RUN, WITH_STANDING, budget_used, idle_time, in_range, mean, now, per_second, quantile,
                     queues, rate, share_done, states, total, unseen_parts, usage, whole, work)

HERE = pathlib.Path(__file__).parent / "dashboards"
DATASOURCE = {"type": "prometheus", "uid": "prometheus"}
ALERT_NAMES = "|".join(re.findall(r"- alert: (\w+)", (HERE.parent.parent / "prometheus/alerts.yml").read_text()))


def colours(base: str, *steps: tuple[float, str]) -> dict[str, object]:
    """Gives a value the colour of the last step that it reaches. Without this, Grafana shows values from 80 on in red."""
    return {"thresholds": {"mode": "absolute", "steps": [{"value": value, "color": colour} for value, colour in ((None, base), *steps)]}}


QUEUES = queues("functions|inputs|outcomes|repairs|reviews|attempts")
ACCEPTED = whole(total("case2code_sink_accepted_total"))
REJECTED = total("case2code_sink_rejected_total")
FUNCTIONS = whole(total("case2code_sink_functions_total"))
COST = ("Cost of the run", "short", "stat", "What a run has cost since its start, with its restarts and all parts in the time range, in the currency of --price.",
        [(usage("cost"), "{{name}}")], {"noValue": "needs --price", "decimals": 2})
STATE_COLOURS = {"running|finished": "green", "out_of_budget|parts missing.*": "orange", "failed|silent": "red"}

PIPELINE = [
    ("State", "short", "stat", "The same command continues a run that is `stopped`. One that is `out_of_budget` also needs a higher limit. If it has `failed` or is `silent`, read its coordinator's log. While it is `starting`, it may be collecting again. If parts are missing, the totals lack them: choose a time range that includes their end.",
     [(states(), "{{name}}: {{state}}"), (unseen_parts(), "{{name}}: parts missing in this view"), (f"absent({in_range('case2code_run_state')})", "no run")]),
    ("Functions done", "percentunit", "stat", "The share of the functions whose outcome is on disk, in the parts that have begun. Their number is an estimate until the whole input is read.",
     [(share_done(), "{{name}}")], {"noValue": "unknown", "max": 1}),
    ("Time left", "s", "stat", "How long the remaining functions take at the recent pace; with parts, in the slowest one that has an estimate.",
     [(whole(f"{now('case2code_run_time_left_seconds')} > 0", "max"), "{{name}}")], {"noValue": "no estimate"}),
    ("Samples written", "locale", "stat", "The samples in finished shards. You can use them while the run goes on.",
     [(whole(total("case2code_sink_samples_total")), "{{name}}")]),
    ("Yield", "percentunit", "stat", "The share of the functions in finished shards that became samples. What the collector rejects does not count.",
     [(f"{ACCEPTED} / ({FUNCTIONS} > 0)", "{{name}}")], {"noValue": "no shard yet", "max": 1}),
    ("Since the last outcome", "s", "stat", "How long ago an outcome was saved; with parts, in the one that has waited longest. After some minutes, ask `case2code status` why.",
     [(idle_time(), "{{name}}")], {"noValue": "none is due", **colours("green", (120, "orange"), (600, "red"))}),
    COST,
    ("Tokens of the run", "short", "stat", "What a run has used since its start, with its restarts and all parts in the time range.",
     [(usage("tokens"), "{{name}}")]),
    ("Budget used", "percentunit", "stat", "The share of --max-cost or --max-tokens-total; with parts, in the one that has used most. Near 100 %, fewer functions begin.",
     [(budget_used(), "{{name}}")], {"noValue": "no limit", **colours("green", (0.9, "orange"))}),
    ("Alerts", "short", "table", "The alerts of all runs. Each needs a person, and docs/fleet.md says what to do.",
     [(f'max by (alertname, run, instance, queue, endpoint) (ALERTS{{alertname=~"{ALERT_NAMES}", alertstate="firing"}})', "")], {"noValue": "none"}),
    ("Functions a second", "ops", "timeseries", "The functions that are finished, as samples or rejected. Each point is the mean of at least four scrapes, so a shorter run looks flatter and longer than it was.",
     [(work("functions"), "{{name}}")]),
    ("Load of LLM servers and sandboxes", "percentunit", "timeseries", "The line near 100 % is the bottleneck of all runs: add GPUs, or worker-exec. If both are low and the queues are empty, the budget or the coordinator's collecting sets the pace.",
     [(f"sum({mean('case2code_llm_in_flight')}) / sum({mean('case2code_llm_limit')})", "LLM servers"),
      (f"sum({mean('case2code_exec_slots_busy')}) / sum({mean('case2code_exec_slots')})", "sandboxes"),
      (f"avg({mean('case2code_llm_resting')})", "LLM servers down")]),
    ("Records a second, by stage", "ops", "timeseries", "The slowest stage sets the pace. With reviews, each function passes the workers several times.",
     [(per_second("case2code_stage_done_total", "stage"), "{{stage}}")]),
    ("Messages in queues", "short", "timeseries", "The messages that wait or are being processed. The stage that reads the longest queue is the bottleneck.",
     [(f"sum by (queue) (rabbitmq_detailed_queue_messages{{{QUEUES}}})", "{{queue}}")]),
    ("Time for one record", "s", "timeseries", "The median and the 90th percentile, without the time in queues. If it grows at the same load, the service behind the stage is slow.",
     [(quantile(0.5, "case2code_stage_duration_seconds", "stage"), "{{stage}} 50 %"),
      (quantile(0.9, "case2code_stage_duration_seconds", "stage"), "{{stage}} 90 %")]),
    ("Rejected, by reason", "short", "bargauge", "Why the items in finished shards became no samples, since the start of the run. `case2code view` shows them.",
     [(f"sort_desc(sum by (stage, reason) ({REJECTED}) > 0)", "{{stage}}: {{reason}}")], {"noValue": "none in a finished shard"}),
    ("Rejections by the workers", "ops", "timeseries", "Functions that got no inputs, or could not run. The dashboard LLM has the verdicts of reviews.",
     [(per_second("case2code_stage_done_total", "stage, outcome", labels=', outcome!~"pass|repair|review"') + " > 0", "{{stage}}: {{outcome}}")], {"noValue": "none"}),
    ("Items collected", "ops", "timeseries", "How fast the input is read. Most items are rejected here. The collector pauses while the workers have enough.",
     [(whole(rate("case2code_submit_items_total", of=RUN)), "{{name}}")]),
    ("Duplicates and dead letters", "short", "timeseries", "Duplicates come after a lost connection and do no harm. `case2code dead` explains the dead letters.",
     [(whole(now("case2code_sink_duplicates_total")), "{{name}}: duplicates"),
      (whole(now("case2code_sink_set_aside_total")), "{{name}}: dead letters")]),
    ("Shards", "short", "timeseries", "The shards of the coordinators that are running. An open shard waits for outcomes. If there are more and more, see `case2code status`.",
     [(whole(now("case2code_sink_shards_total")), "{{name}}: written"), (whole(now("case2code_sink_open_shards")), "{{name}}: open")]),
    ("Failed attempts", "ops", "timeseries", "With `unavailable`, the LLM server or the sandbox is down. With `failed`, it works but fails for some records.",
     [(per_second("case2code_stage_failed_total", "stage, reason"), "{{stage}}: {{reason}}")]),
    ("Free disk space of the coordinator", "bytes", "timeseries", "The alert SinkDisk fires below 5 GB.",
     [(f"min by (run) (case2code_sink_disk_free_bytes{{{RUN}}})", "{{run}}")]),
    ("Disk errors", "ops", "timeseries", "Failed attempts of the coordinator to write. It tries again and loses nothing. `case2code status` names the cause.",
     [(per_second("case2code_sink_disk_errors_total", "run", of=RUN), "{{run}}")]),
    ("The collector waits for the workers", "bool", "timeseries", "It waits while enough functions are under way, a kind of worker is missing, or the budget is nearly spent.",
     [(now("case2code_submit_window_full"), "{{run}}")]),
    ("Processes", "short", "table", "How many processes of each program and version are running. If two versions stay for long, finish the upgrade.",
     [(f"count by (process, version) (group by (process, version, instance) (case2code_process_info{{{WITH_STANDING}}}))", "processes")], {"noValue": "none"}),
]
NO_REVIEWS = {"noValue": "no reviews"}
LLM = [
    COST,
    ("Prompt tokens of the run", "short", "stat", "What the servers have read, including what came from their prefix cache.",
     [(usage("prompt_tokens"), "{{name}}")]),
    ("Completion tokens of the run", "short", "stat", "What the servers have written.",
     [(usage("completion_tokens"), "{{name}}")]),
    ("Requests of the run", "short", "stat", "All requests, including retries. A reviewed function needs at least three.",
     [(usage("requests"), "{{name}}")]),
    ("Cost an hour", "short", "timeseries", "What an hour costs at the current pace, in the currency of --price.",
     [(f"3600 * {work('cost')}", "{{name}}")], {"noValue": "needs --price"}),
    ("Requests at the servers, of the limit", "percentunit", "timeseries", "Near 100 %: the servers are kept as full as they can be, more GPUs make it faster. Far below with a long queue: this client is held up.",
     [(f"sum by (endpoint) ({mean('case2code_llm_in_flight')}) / sum by (endpoint) ({mean('case2code_llm_limit')})", "{{endpoint}}")]),
    ("Requests at the servers", "short", "timeseries", "In flight and the adaptive limit. A limit that falls: the server is full.",
     [(f"sum by (endpoint) (case2code_llm_in_flight{{{I}}})", "{{endpoint}}"), (f"sum by (endpoint) (case2code_llm_limit{{{I}}})", "{{endpoint}} limit")]),
    ("Tokens a second", "short", "timeseries", "The tokens that the servers read and write. If these stop growing with the load, the servers are full.",
     [(per_second("case2code_llm_prompt_tokens_total"), "prompt"),
      (per_second("case2code_llm_completion_tokens_total"), "completion"),
      (per_second("case2code_llm_cached_tokens_total"), "of the prompt, cached by the server")]),
    ("Time to an answer", "s", "timeseries", "Median and 90 %. Grows with load: compare with the tokens a second.",
     [(quantile(0.5, "case2code_llm_answer_seconds", "endpoint"), "{{endpoint}} 50 %"),
      (quantile(0.9, "case2code_llm_answer_seconds", "endpoint"), "{{endpoint}} 90 %")]),
    ("Functions that wait", "short", "timeseries", "The messages that wait for worker-llm or are being processed there.",
     [(f"sum by (queue) (rabbitmq_detailed_queue_messages{{{queues('functions|functions[.]retry|repairs|reviews|attempts')}}})", "{{queue}}")]),
    ("Requests that wait for a server", "short", "timeseries", "Requests that wait on average. More workers only make this longer once the servers are full.",
     [(per_second("case2code_llm_waiting_seconds_total", "model"), "{{model}}")]),
    ("Calls and retries", "ops", "timeseries", "Retries that go on: look at that server's log.",
     [(per_second("case2code_llm_calls_total", "endpoint"), "{{endpoint}}"),
      (per_second("case2code_llm_retries_total", "endpoint"), "{{endpoint}} again")]),
    ("Refused requests", "ops", "timeseries", "429 is a rate limit. More workers do not help then, but --requests-per-minute avoids the refusals.",
     [(per_second("case2code_llm_refusals_total", "endpoint, status"), "{{endpoint}}: {{status}}")]),
    ("Servers that are down", "short", "timeseries", "How many workers send no requests to this server because it has failed.",
     [(f"sum by (endpoint) (case2code_llm_resting{{{I}}})", "{{endpoint}}")]),
    ("Asked again, by reason", "ops", "timeseries", "Many `salvaged`: raise --max-tokens.",
     [(per_second("case2code_writer_asked_again_total", "reason"), "{{reason}}")]),
    ("Functions that got inputs, by method", "ops", "timeseries", "If most are `salvaged` or `repaired`, try --structured json.",
     [(per_second("case2code_writer_written_total", "method"), "{{method}}")]),
    ("Repairs", "ops", "timeseries", "Few that give inputs: --repair 0 saves their tokens.",
     [(per_second("case2code_writer_repairs_total", "cause, outcome"), "{{cause}}: {{outcome}}")]),
    ("Workers that review", "percentunit", "timeseries", "A worker does not review if --review is off or its model has failed the test. Its log says which.",
     [(f"avg by (model) (case2code_review_enabled{{{I}}})", "{{model}}")]),
    ("Tokens a second, by step", "short", "timeseries", "Prompt and completion tokens for derived functions, inputs, repairs and the steps of a review.",
     [(per_second("case2code_llm_step_tokens_total", "step", labels=', kind!="cached"'), "{{step}}")]),
    ("Derived functions", "ops", "timeseries", "With --derive, the model has two tries for each seed. An answer is `refused` if it has no new function that can run alone.",
     [(per_second("case2code_review_checks_total", "outcome", labels=', check="derive"'), "{{outcome}}")], NO_REVIEWS),
    ("Variants", "ops", "timeseries", "With --variants: the variants that are made, and the functions with switches that are taken. A function gives fewer than were asked for if its other settings are skipped.",
     [(per_second("case2code_review_checks_total", labels=', check="variants"'), "variants"),
      (per_second("case2code_review_checks_total", labels=', check="derive", outcome="taken"'), "functions")], NO_REVIEWS),
    ("Review: verdicts of the model", "ops", "timeseries", "The model keeps a function (`usable`) or names its fault. If many answers are `cut_off`, raise --max-tokens.",
     [(per_second("case2code_review_answers_total", "outcome", labels=', step="review"'), "{{outcome}}")], NO_REVIEWS),
    ("Review: rewrites", "ops", "timeseries", "The sandbox compares each rewrite with its original. If most are `refused`, the model is too weak.",
     [(per_second("case2code_review_checks_total", "outcome", labels=', check="rewrite"'), "{{outcome}}")], NO_REVIEWS),
    ("Review: generators and questions", "ops", "timeseries", "The sandbox checks each generator of fresh inputs. If most are `refused`, rewards rest on the search. `shown` counts the questions of blind readers that prompts answer.",
     [(per_second("case2code_review_checks_total", "check, outcome", labels=', check=~"generator|questions"'), "{{check}}: {{outcome}}")], NO_REVIEWS),
    ("Review: blind attempts", "ops", "timeseries", "The model tries to solve each sample from its prompt alone. If the attempt has `differed`, the prompt gains an example. `failed` marks hard samples.",
     [(per_second("case2code_review_checks_total", "outcome", labels=', check="attempt"'), "{{outcome}}")], NO_REVIEWS),
    ("Review: answers in later steps", "ops", "timeseries", "The model's answers for repairs of a `generator`, for blind attempts (`attempt`), about their `questions` and about finds of the search (`calls`). If many are `cut_off`, raise --max-tokens.",
     [(per_second("case2code_review_answers_total", "step, outcome", labels=', step!="review"'), "{{step}}: {{outcome}}")], NO_REVIEWS),
]
EXECUTION = [
    ("Programs a second, by how they ended", "ops", "timeseries", "`done` and `ended` are normal. Many `wall`: the machine is overloaded, lower --slots.",
     [(per_second("case2code_exec_programs_total", "outcome"), "{{outcome}}")]),
    ("Slots in use", "percentunit", "timeseries", "Near 100 % with a queue: add worker-exec.",
     [(f"sum by (instance) ({mean('case2code_exec_slots_busy')}) / sum by (instance) ({mean('case2code_exec_slots')})", "{{instance}}")]),
    ("Time of a program", "s", "timeseries", "By the clock. Grows with more slots than cores.",
     [(quantile(0.5, "case2code_exec_program_seconds"), "50 %"),
      (quantile(0.99, "case2code_exec_program_seconds"), "99 %")]),
    ("Sandboxes made", "ops", "timeseries", "Opened and failed. Failed above 0: run `case2code doctor` there.",
     [(per_second("case2code_exec_sandbox_open_seconds_count"), "opened"),
      (per_second("case2code_exec_sandboxes_failed_total"), "failed")]),
    ("Sandboxes retired, by reason", "ops", "timeseries", "`used_up` is normal. `anomaly` and `failed_check`: a program broke its sandbox.",
     [(per_second("case2code_exec_sandboxes_retired_total", "reason"), "{{reason}}")]),
    ("Opening a sandbox, 90 %", "s", "timeseries", "Above a few seconds: the engine is overloaded. Empty while none opens.",
     [(quantile(0.9, "case2code_exec_sandbox_open_seconds"), "open")]),
]
SERVERS = 'run=~"$run", instance=~"$instance"'
BY_LEVEL = per_second("case2code_serve_answers_total", "level", labels=', outcome!="unknown"', of=SERVERS)
REWARDS = [
    ("Mean reward, by level", "percentunit", "timeseries", "Near 100 %: derive the next level. Near 0: go back one, or begin with `partial`.",
     [(per_second("case2code_serve_reward_total", "level", of=SERVERS) + f" / ({BY_LEVEL} > 0)", "level {{level}}")]),
    ("Answers a second", "ops", "timeseries", "`unknown` answers could not be scored. The server's log says why.",
     [(per_second("case2code_serve_answers_total", "level, outcome"), "level {{level}}: {{outcome}}")]),
    ("Uses of tools for each answer", "short", "timeseries", "Many with the outcome `error`: the model garbles its calls.",
     [(per_second("case2code_serve_tool_uses_total", "level, tool, outcome", of=SERVERS) + f" / on (level) group_left () ({BY_LEVEL} > 0)", "level {{level}}: {{tool}} {{outcome}}")]),
    ("Time to score an answer, 90 %", "s", "timeseries", "It grows if answers hang, or if the sandboxes are busy.",
     [(quantile(0.9, "case2code_serve_scoring_seconds", "level"), "level {{level}}")]),
    ("Curriculum: functions at each level", "short", "timeseries", "With --curriculum. Levels -6 to -1 have small functions. Level 0 has no rule, and level 8 has six. If all small ones stay at -6, fine-tune the trainee first.",
     [(f"max by (level) (case2code_curriculum_functions{{{I}}})", "level {{level}}")]),
    ("Curriculum: groups of rewards", "ops", "timeseries", "GRPO learns only from groups that are `mixed`.",
     [(per_second("case2code_curriculum_groups_total", "outcome"), "{{outcome}}")]),
    ("Requests to `case2code serve`", "ops", "timeseries", "By path and HTTP status. 503 and 504: the server is full, and clients try again. Add worker-exec.",
     [(per_second("case2code_serve_requests_total", "path, status"), "{{path}} {{status}}")]),
    ("Time of a request to `case2code serve`", "s", "timeseries", "Median and 99 %. It grows if requests wait for a sandbox.",
     [(quantile(0.5, "case2code_serve_request_seconds", "path"), "{{path}} 50 %"),
      (quantile(0.99, "case2code_serve_request_seconds", "path"), "{{path}} 99 %")]),
]
BROKER = [
    ("Ready", "short", "timeseries", "Messages that wait, by queue.",
     [(f"sum by (queue) (rabbitmq_detailed_queue_messages_ready{{{QUEUES}}})", "{{queue}}")]),
    ("Unacknowledged", "short", "timeseries", "What consumers hold.",
     [(f"sum by (queue) (rabbitmq_detailed_queue_messages_unacked{{{QUEUES}}})", "{{queue}}")]),
    ("Consumers", "short", "timeseries", "The queues of a stopped run have none.",
     [(f"sum by (queue) (rabbitmq_detailed_queue_consumers{{{QUEUES}}})", "{{queue}}")]),
    ("Dead letters and retries", "short", "timeseries", "`case2code dead` explains the messages in `.dead`. Those in `.retry` return to their queue after 5 seconds.",
     [(f"sum by (queue) (rabbitmq_detailed_queue_messages{{{queues('dead|[a-z]+[.]retry')}}})", "{{queue}}")]),
    ("Publishes", "ops", "timeseries", "By queue and outcome. Failures that go on: the broker refuses or is out of reach.",
     [(per_second("case2code_broker_publishes_total", "queue, outcome", of=I), "{{queue}} {{outcome}}")]),
    ("Confirm, 99 %", "s", "timeseries", "Above a second: the broker's disk is too slow, or an alarm blocks it.",
     [(quantile(0.99, "case2code_broker_confirm_seconds", "queue", of=I), "{{queue}}")]),
    ("Publishes in flight", "short", "timeseries", "Above 0 with no confirms: the alert PublisherBlocked.",
     [(f"sum by (instance) (case2code_broker_publishes_in_flight{{{I}}})", "{{instance}}")]),
    ("Broker memory", "bytes", "timeseries", "At the limit it blocks publishers.",
     [("rabbitmq_process_resident_memory_bytes", "{{instance}} used"),
      ("rabbitmq_resident_memory_limit_bytes", "{{instance}} limit")]),
    ("Broker disk", "bytes", "timeseries", "At the limit it blocks publishers.",
     [("rabbitmq_disk_space_available_bytes", "{{instance}} free"),
      ("rabbitmq_disk_space_available_limit_bytes", "{{instance}} limit")]),
    ("Connections", "short", "timeseries", "If they keep growing, a process loses its connections.",
     [("rabbitmq_connections", "{{instance}}")]),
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
SIZES = {"stat": (4, 5), "table": (12, 5)}


def panel(title: str, unit: str, kind: str, description: str, queries: list[tuple[str, str]],
          more: dict[str, object] | None = None) -> dict[str, object]:
    is_range = kind == "timeseries"
    defaults = {"unit": unit, "min": 0, "color": {"mode": "palette-classic" if is_range else "thresholds"}, **colours("blue")}
    made = {"title": title, "type": kind, "description": description, "datasource": DATASOURCE,
            "fieldConfig": {"defaults": {**defaults, **(more or {})}, "overrides": []}, "options": OPTIONS[kind],
            "targets": [{"refId": chr(65 + k), "expr": expr, "legendFormat": legend, "instant": not is_range, "range": is_range,
                         "format": "table" if kind == "table" else "time_series"}
                        for k, (expr, legend) in enumerate(queries)]}
    if kind == "table":
        [(_, column)] = queries
        columns = {"excludeByName": {"Time": True, "Value": not column}, "renameByName": {"Value": column}}
        made["transformations"] = [{"id": "organize", "options": columns}]
        # `noValue` is meant for a table without rows. Grafana would also print it for each label that a row lacks.
        as_text = [{"id": "noValue", "value": ""}, {"id": "unit", "value": "string"}]
        made["fieldConfig"]["overrides"] = [{"matcher": {"id": "byType", "options": "string"}, "properties": as_text}]
    if title == "State":
        made["options"] = {**OPTIONS[kind], "textMode": "name", "colorMode": "background"}
        for names, colour in STATE_COLOURS.items():
            fixed = {"id": "color", "value": {"mode": "fixed", "fixedColor": colour}}
            made["fieldConfig"]["overrides"].append({"matcher": {"id": "byRegexp", "options": f".*: ({names})"}, "properties": [fixed]})
    if kind == "bargauge":
        # Grafana hides the name of a single bar, unless the panel sets one.
        [(_, legend)] = queries
        made["fieldConfig"]["defaults"]["displayName"] = re.sub(r"\{\{(\w+)\}\}", r"${__field.labels.\1}", legend)
    return made


def dashboard(uid, title, rows):
    panels, x, y, line = [], 0, 0, 0
    for number, row in enumerate(rows, 1):
        width, height = SIZES.get(row[2], (12, 7))
        if x + width > 24 or height != line:
            x, y = 0, y + line
        panels.append({"id": number, **panel(*row), "gridPos": {"x": x, "y": y, "w": width, "h": height}})
        x, line = x + width, height
    links = [{"type": "dashboards", "title": "Case2Code", "tags": ["case2code"], "asDropdown": False, "includeVars": True, "keepTime": True}]
    return {"uid": uid, "title": title, "tags": ["case2code"], "schemaVersion": 39, "editable": True, "refresh": "10s",
            "time": {"from": "now-1h", "to": "now"}, "timezone": "", "links": links, "panels": panels,
            "templating": {"list": [variable("run", 'label_values(case2code_process_info{run!="_standing"}, run)'),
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
