#!/usr/bin/env python3
"""Checks the dashboards without Grafana and without a fleet.

Their JSON must fit the models of Grafana's foundation SDK, and promtool evaluates their queries for a run in parts.
needs: promtool, and grafana-foundation-sdk (PyPI)
"""

import enum
import importlib
import json
import pathlib
import subprocess
import sys
import tempfile
import types
import typing

# The dashboards show an hour. Grafana assumes a scrape every 15 seconds, and makes $__rate_interval four times as long.
RANGE_S, STEP_S = 3600, 15

A, B = 'run="big.part-0-of-2"', 'run="big.part-1-of-2"'
WORKER = 'run="big", instance="llm"'
# One value a minute. Each part finishes 10 items a minute: part 0 has 100, and part 1 has 200. Each submit estimates 20
# too many and ends after 5 minutes. The sink of part 1 moves to another instance after 3 minutes.
SERIES = {
    f"case2code_submit_expected_items{{{A}}}": "120x4 stale",
    f"case2code_submit_expected_items{{{B}}}": "220x4 stale",
    f'case2code_sink_items{{{A}, instance="a"}}': "0x4 100x5 stale",
    f'case2code_sink_items{{{B}, instance="old"}}': "0x2 stale",
    f'case2code_sink_items{{{B}, instance="b"}}': "_x3 0 0 200x15 stale",
    **{
        f"case2code_sink_{name}{{{labels}{more}}}": values
        for name, more, step in (
            ("outcomes_total", "", 10),
            ("samples_total", "", 16),
            ("accepted_total", "", 8),
            ("rejected_total", ', stage="execute", reason="timeout"', 2),
            ("last_progress_timestamp_seconds", "", 60),
        )
        for labels, values in (
            (f'{A}, instance="a"', f"0+{step}x10 stale"),
            (f'{B}, instance="old"', f"0+{step}x2 stale"),
            (f'{B}, instance="b"', f"_x3 {3 * step}+{step}x17 stale"),
        )
    },
    'case2code_sink_samples_total{run="bigger"}': "7x30",
    f"case2code_llm_prompt_tokens_total{{{WORKER}}}": "0+1000000x30",
    f"case2code_llm_completion_tokens_total{{{WORKER}}}": "0+500000x30",
    f"case2code_llm_cost_total{{{WORKER}}}": "0+3x30",
    'rabbitmq_detailed_queue_messages{queue="big.part-1-of-2.functions.retry"}': "5x30",
    'rabbitmq_detailed_queue_messages{queue="bigger.functions.retry"}': "6x30",
}
BIG = '{whole_run="big"}'
# The panel, the selected run, the minute, and what the panel shows.
CASES = [
    ("Time left", "big", 2, {BIG: 900}),
    ("Time left", "big", 8, {BIG: 420}),
    ("Time left", "big", 12, {BIG: 480}),
    ("Time left", "big", 30, {BIG: 0}),
    ("Items done", "big", 2, {BIG: 40 / 340}),
    ("Items done", "big", 30, {BIG: 1}),
    ("Samples written", "big", 30, {BIG: 480}),
    ("Samples written", r"big\\.part-1-of-2", 30, {BIG: 320}),
    ("Samples written", ".*", 30, {BIG: 480, '{whole_run="bigger"}': 7}),
    ("Yield", "big", 30, {BIG: 0.8}),
    ("Since the last outcome", "big", 15, {BIG: 0}),
    ("Since the last outcome", "big", 30, {BIG: -1}),
    ("Rejected in written shards", "big", 30, {'{stage="execute", reason="timeout"}': 60}),
    ("Cost in the time range", "big", 30, {'{run="big"}': 90}),
    ("Cost an hour", "big", 30, {'{run="big"}': 180}),
    ("Functions that wait", "big", 30, {'{queue="big.part-1-of-2.functions.retry"}': 5}),
    ("Dead letters and retries", "big", 30, {'{queue="big.part-1-of-2.functions.retry"}': 5}),
]


def boards():
    folder = pathlib.Path(__file__).parent.parent / "grafana/dashboards"
    return [json.loads(path.read_text()) for path in sorted(folder.glob("*.json"))]


def filled(expr, run, rate_interval_s=4 * STEP_S):
    """Replaces the variables in a query, as Grafana does."""
    variables = {"$__rate_interval": f"{rate_interval_s}s", "$__range": f"{RANGE_S}s", "$run": run, "$instance": ".*"}
    for name, value in variables.items():
        expr = expr.replace(name, value)
    return expr


def model(module, name):
    return getattr(importlib.import_module(f"grafana_foundation_sdk.models.{module}"), name)


def misfits(value, kind, place):
    """Lists what does not fit a type of the SDK. The SDK's own `from_json` would accept unknown keys and values."""
    origin, arguments = typing.get_origin(kind), typing.get_args(kind)
    if origin in (typing.Union, types.UnionType):
        return min((misfits(value, one, place) for one in arguments), key=len)
    if origin is list and isinstance(value, list):
        return [wrong for k, item in enumerate(value) for wrong in misfits(item, arguments[0], f"{place}[{k}]")]
    if origin is dict and isinstance(value, dict):
        return [wrong for key, item in value.items() for wrong in misfits(item, arguments[1], f"{place}.{key}")]
    if origin:
        fits = origin is typing.Literal and value in arguments
    elif issubclass(kind, enum.Enum):
        fits = value in [member.value for member in kind]
    elif kind.__module__ == "builtins" or not isinstance(value, dict):
        fits = isinstance(value, (int, float) if kind is float else kind)
    else:
        # The SDK calls the key `gridPos` grid_pos, and `type` type_val.
        fields = {}
        for name, hint in typing.get_type_hints(kind).items():
            first, *others = name.removesuffix("_val").split("_")
            fields[first + "".join(word.title() for word in others)] = hint
        if kind is model("dashboard", "Panel"):
            fields["options"] = model(value["type"], "Options")
            fields["targets"] = list[model("prometheus", "Dataquery")]
        wrong = [f"{place}: unknown key {key}" for key in value.keys() - fields.keys()]
        known = value.keys() & fields.keys()
        return wrong + [one for key in known for one in misfits(value[key], fields[key], f"{place}.{key}")]
    return [] if fits else [f"{place}: {value!r:.60} is no {kind}"]


def check_models():
    dashboard, wrong = model("dashboard", "Dashboard"), []
    for board in boards():
        for panel in board.pop("panels"):
            place, defaults = f"{board['title']}/{panel['title']}", panel["fieldConfig"]["defaults"]
            wrong += misfits(panel, model("dashboard", "Panel"), place)
            assert panel["description"] and defaults["unit"] and defaults["thresholds"], place
            assert all((target["format"] == "table") == (panel["type"] == "table") for target in panel["targets"])
            assert panel["type"] != "bargauge" or "${__field.labels." in defaults["displayName"], place
            if panel["type"] == "table":
                assert {"id": "noValue", "value": ""} in panel["fieldConfig"]["overrides"][0]["properties"], place
        wrong += misfits(board, dashboard, board["title"])
    assert misfits({"links": [{"type": "other"}]}, dashboard, "") and misfits({"other": 1}, dashboard, "")
    if wrong:
        sys.exit("\n".join(wrong))


def check_queries():
    panels = [panel for board in boards() for panel in board["panels"]]
    first_query = {panel["title"]: panel["targets"][0]["expr"] for panel in panels}
    # promtool compares exactly, so both sides are counted in thousandths.
    tests = [
        {
            "expr": f"round(1000 * ({filled(first_query[title], run, 240)}))",
            "eval_time": f"{minute}m",
            "exp_samples": [{"labels": labels, "value": round(1000 * value)} for labels, value in shown.items()],
        }
        for title, run, minute, shown in CASES
    ]
    # Every query must be valid. Without series, it returns nothing.
    valid = [{"expr": filled(target["expr"], "big")} for panel in panels for target in panel["targets"]]
    series = [{"series": name, "values": values} for name, values in SERIES.items()]
    groups = [
        {"interval": "1m", "input_series": series, "promql_expr_test": tests},
        {"interval": "1m", "promql_expr_test": valid},
    ]
    with tempfile.NamedTemporaryFile("w", suffix=".yml") as file:
        json.dump({"tests": groups}, file)
        file.flush()
        subprocess.run(["promtool", "test", "rules", file.name], check=True)
    print(f"{len(panels)} panels fit the SDK, {len(valid)} queries are valid, {len(tests)} results in parts are right")


if __name__ == "__main__":
    check_models()
    check_queries()
