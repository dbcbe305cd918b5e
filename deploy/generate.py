#!/usr/bin/env python3
"""Copies the alerts, the dashboards and the broker's settings into the chart. Helm reads only the chart's folder.

usage: generate.py [--check]     --check fails if a file is not what this would write
"""

import json
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

DEPLOY = Path(__file__).resolve().parent
HEAD = "# Written by deploy/generate.py from {}; do not edit.\n"


def chart_files() -> Iterator[tuple[str, str]]:
    copies = {"prometheus/alerts.yml": "alerts.yml", "rabbitmq/rabbitmq.conf": "rabbitmq/rabbitmq.conf"}
    for source, target in copies.items():
        yield target, HEAD.format(source) + (DEPLOY / source).read_text()
    yield "rabbitmq/enabled_plugins", (DEPLOY / "rabbitmq/enabled_plugins").read_text()
    yield "rabbitmq/definitions.json", json.dumps(broker_users(), indent=2) + "\n"
    for path in sorted(DEPLOY.glob("grafana/dashboards/*.json")):
        # Grafana's sidecar puts the files of all ConfigMaps into one folder.
        yield f"dashboards/case2code-{path.name}", json.dumps(json.loads(path.read_text())) + "\n"


def broker_users() -> dict[str, Any]:
    """The users with placeholders for their passwords."""
    definitions: dict[str, Any] = json.loads((DEPLOY / "rabbitmq/definitions.template.json").read_text())
    for user in definitions["users"]:
        del user["password_hash"]
        user["password"] = f"<{user['name']}>"
    return definitions


def write(name: str, text: str) -> None:
    path = DEPLOY / name
    if "--check" not in sys.argv:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
    elif not path.exists() or path.read_text() != text:
        sys.exit(f"deploy/{name} is not what deploy/generate.py writes: run it")


def main() -> None:
    if sys.argv[1:] not in ([], ["--check"]):
        sys.exit(__doc__)
    for name, text in chart_files():
        write(f"helm/generated/{name}", text)


if __name__ == "__main__":
    main()
