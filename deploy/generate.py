#!/usr/bin/env python3
"""Writes the files that the chart, the overlays and Compose share. Neither Helm nor kustomize reads outside its folder.

The chart gets the alerts, the dashboards and the broker's settings. The overlays get their manifests from the chart.

usage: generate.py [--check]     --check fails if a file is not what this would write
needs: helm and PyYAML
"""

import json
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml

Manifest = dict[str, Any]

DEPLOY = Path(__file__).resolve().parent
HEAD = "# Written by deploy/generate.py from {}; do not edit.\n"
RELEASE = "overlay"
OVERLAY_VALUES = "existingSecret=broker,serve.enabled=true,monitors.enabled=true,networkPolicy.storagePorts={443}"
# The selectors of the overlays lack these labels, and a selector cannot change.
RELEASE_LABELS = ("app.kubernetes.io/instance", "app.kubernetes.io/part-of")
OVERLAY_PODS = {"run": ["submit", "sink"], "files": []}
POD_FIELDS = ("terminationGracePeriodSeconds", "automountServiceAccountToken", "enableServiceLinks", "securityContext")
CONTAINER_FIELDS = ("name", "ports", "startupProbe", "livenessProbe", "readinessProbe", "securityContext")


def chart_files() -> Iterator[tuple[str, str]]:
    copies = {"prometheus/alerts.yml": "alerts.yml", "rabbitmq/rabbitmq.conf": "rabbitmq/rabbitmq.conf"}
    for source, target in copies.items():
        yield target, HEAD.format(source) + (DEPLOY / source).read_text()
    yield "rabbitmq/enabled_plugins", (DEPLOY / "rabbitmq/enabled_plugins").read_text()
    yield "rabbitmq/definitions.json", json.dumps(broker_users(), indent=2) + "\n"
    for path in sorted(DEPLOY.glob("grafana/dashboards/*.json")):
        # Grafana's sidecar puts the files of all ConfigMaps into one folder.
        yield f"dashboards/case2code-{path.name}", json.dumps(json.loads(path.read_text())) + "\n"


def broker_users() -> Manifest:
    """The users with placeholders for their passwords. Only the overlays need the user `watcher`."""
    definitions: Manifest = json.loads((DEPLOY / "rabbitmq/definitions.template.json").read_text())
    definitions["users"] = [user for user in definitions["users"] if user["name"] != "watcher"]
    definitions["permissions"] = [rights for rights in definitions["permissions"] if rights["user"] != "watcher"]
    for user in definitions["users"]:
        del user["password_hash"]
        user["password"] = f"<{user['name']}>"
    return definitions


def render(template: str, *values: str) -> list[Manifest]:
    command = ["helm", "template", RELEASE, str(DEPLOY / "helm"), "--namespace=case2code", "--kube-version=1.29.0"]
    command += [f"--show-only=templates/{template}.yaml", "--set", ",".join([OVERLAY_VALUES, *values])]
    documents = yaml.safe_load_all(subprocess.check_output(command))
    manifests = [without_release(document) for document in documents if document]
    return sorted(manifests, key=lambda manifest: (manifest["kind"], manifest["metadata"]["name"]))


def without_release(value: Any) -> Any:
    """Gives objects and selectors the names that they have in the overlays."""
    if isinstance(value, str):
        return value.removeprefix(f"{RELEASE}-")
    if isinstance(value, list):
        return [without_release(item) for item in value]
    if not isinstance(value, dict):
        return value
    if value.get("key") == "app":
        return {**value, "values": [pod for kind in value["values"] for pod in OVERLAY_PODS.get(kind, [kind])]}
    fields = {key: without_release(item) for key, item in value.items() if key not in RELEASE_LABELS}
    return {key: item for key, item in fields.items() if item or key not in ("labels", "matchLabels")}


def process(name: str) -> list[Manifest]:
    """In the overlays, settings come from ConfigMaps, and not from flags."""
    documents = render(name, "broker.existing.secret=broker", "networkPolicy.enabled=false")
    spec = documents[0]["spec"]
    container = spec["template"]["spec"]["containers"][0]
    arguments = container.pop("args")
    container["envFrom"] = [{"configMapRef": {"name": "case2code"}}]
    if name == "serve":
        container["args"] = [word for word in arguments if "=" not in word]
    elif name == "worker-llm":
        container["envFrom"] += [{"configMapRef": {"name": "llm"}}, {"secretRef": {"name": "llm", "optional": True}}]
    else:
        del spec["replicas"]  # KEDA or `kubectl scale` sets it
    return documents


def pod_patch() -> Manifest:
    """What submit and the sink have in common with the other processes."""
    pod = process("worker-llm")[0]["spec"]["template"]["spec"]
    common = {field: pod[field] for field in POD_FIELDS}
    common["containers"] = [{field: pod["containers"][0][field] for field in CONTAINER_FIELDS}]
    return {"apiVersion": "apps/v1", "kind": "any", "metadata": {"name": "any"}, "spec": {"template": {"spec": common}}}


def broker() -> list[Manifest]:
    """In the overlays, deploy/init writes the users, and kustomize the ConfigMap."""
    by_kind = {document["kind"]: document for document in render("broker")}
    template = by_kind["StatefulSet"]["spec"]["template"]
    del template["metadata"]["annotations"]
    del template["spec"]["initContainers"]
    del template["spec"]["enableServiceLinks"]  # a new field would restart a running broker
    users = next(volume for volume in template["spec"]["volumes"] if volume["name"] == "users")
    del users["emptyDir"]
    users["secret"] = {"secretName": "broker"}
    return [by_kind["StatefulSet"], by_kind["Service"]]


def overlay_files() -> Iterator[tuple[str, list[Manifest]]]:
    for name in ("worker-llm", "worker-exec", "serve"):
        yield f"kubernetes/base/{name}.yaml", process(name)
    yield "kubernetes/base/pod.yaml", [pod_patch()]
    yield "kubernetes/base/network.yaml", render("network")
    yield "kubernetes/rabbitmq-plain/rabbitmq.yaml", broker()
    yield "prometheus/monitors.yaml", render("monitoring", "monitors.alerts=false")
    rules = [document for document in render("monitoring") if document["kind"] == "PrometheusRule"]
    yield "prometheus/rule.yaml", rules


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
    for name, documents in overlay_files():
        text = yaml.safe_dump_all(documents, sort_keys=False, default_flow_style=None, width=120)
        write(name, HEAD.format("the chart") + text)


if __name__ == "__main__":
    main()
