"""Checks which alerts fire for `run --fleet`, with made-up series. A case names all that fire.

needs: promtool
"""

import json
import pathlib
import subprocess

RULES = pathlib.Path(__file__).resolve().parent.parent / "prometheus/alerts.yml"
STATES = ("starting", "running", "finished", "stopped", "out_of_budget", "failed")
MINUTES = 60


def coordinator(states, instance="pod", since=0, works=True, uses_tokens=False, disk=9e9, restarts=False):
    """A coordinator that has these states, one in each minute, and is gone then."""
    minutes = range(since, since + len(states))
    columns = {
        "case2code_sink_last_progress_timestamp_seconds{": [60 * (at if works else since) for at in minutes],
        "case2code_sink_items{": [0 for _ in minutes],
        "case2code_sink_disk_free_bytes{": [disk for _ in minutes],
        "process_start_time_seconds{": [60 * (at if restarts else since) for at in minutes],
        'case2code_process_info{process="run", ': [1 for _ in minutes],
        'case2code_run_usage{measure="tokens", ': [at * uses_tokens for at in minutes],
    }
    for state in STATES:
        columns[f'case2code_run_state{{state="{state}", '] = [int(state == own) for own in states]
    target = f'job="case2code", instance="{instance}"'
    series = {f"up{{{target}}}": "_ " * since + "1 " * len(states) + f"0x{MINUTES}"}
    for name, values in columns.items():
        series[f'{name}run="a", {target}}}'] = "_ " * since + " ".join(map(str, values)) + " stale"
    return series


def queues(served_for, names=("functions", "inputs", "repairs", "outcomes")):
    """Queues with begun functions, which lose their consumers after some minutes."""
    series = {}
    for name in names:
        series[f'rabbitmq_detailed_queue_messages{{queue="a.{name}"}}'] = f"7x{MINUTES}"
        series[f'rabbitmq_detailed_queue_messages_ready{{queue="a.{name}"}}'] = f"7x{MINUTES}"
        series[f'rabbitmq_detailed_queue_consumers{{queue="a.{name}"}}'] = f"1x{served_for} 0x{MINUTES}"
    return series


BRIEFLY, ALWAYS = ["running"] * 5, ["running"] * MINUTES
NO_SERVER = {'case2code_llm_resting{run="_standing"}': f"1x{MINUTES}"} | queues(0, ["functions", "repairs"])
CASES = {
    "at work": (coordinator(ALWAYS) | queues(MINUTES), []),
    "stopped": (coordinator([*BRIEFLY, "stopped"]) | queues(5), []),
    "at its budget": (coordinator([*BRIEFLY, "out_of_budget"]) | queues(5), []),
    "restarted at its budget": (coordinator(["out_of_budget"] * 10, restarts=True) | queues(0), []),
    "finished on a full disk": (coordinator(["finished"] * MINUTES, works=False, disk=0), []),
    "collecting again": (coordinator(["starting"] * MINUTES, works=False) | queues(0), []),
    "with a slow model": (coordinator(ALWAYS, works=False, uses_tokens=True) | queues(MINUTES), []),
    "killed and purged": (coordinator(BRIEFLY), []),
    "killed, replaced, stopped": (coordinator(BRIEFLY) | coordinator([*BRIEFLY, "stopped"], "new", 8) | queues(13), []),
    "killed": (coordinator(BRIEFLY) | queues(5), ["CoordinatorGone"]),
    "failed": (coordinator([*BRIEFLY, "failed"]) | queues(5), ["CoordinatorGone"]),
    "failed at its start": (coordinator(["stopped"]) | coordinator(["failed"], "new", 8), ["CoordinatorGone"]),
    "crashing": (coordinator(ALWAYS, restarts=True) | queues(MINUTES), ["CrashLoop"]),
    "on a full disk": (coordinator(ALWAYS, disk=0) | queues(MINUTES), ["SinkDisk"]),
    "without workers": (coordinator(ALWAYS, works=False) | queues(0), ["NoProgress", "QueueWithoutConsumers"]),
    "without servers": (coordinator(ALWAYS, works=False) | NO_SERVER, ["LlmAllDown", "NoProgress"]),
}


def test_of(name, series, alerts):
    series = series | {'up{job="rabbitmq"}': f"1x{MINUTES}"}
    fired = {
        "expr": f'group by (alertname) (last_over_time(ALERTS{{alertstate="firing"}}[1h])) # {name}',
        "eval_time": f"{MINUTES - 1}m",
        "exp_samples": [{"labels": f'{{alertname="{alert}"}}', "value": 1} for alert in alerts],
    }
    inputs = [{"series": labels, "values": values} for labels, values in series.items()]
    return {"interval": "1m", "input_series": inputs, "promql_expr_test": [fired]}


tests = {"rule_files": [str(RULES)], "tests": [test_of(name, *case) for name, case in CASES.items()]}
subprocess.run(["promtool", "test", "rules", "/dev/stdin"], input=json.dumps(tests), text=True, check=True)
