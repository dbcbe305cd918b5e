#!/usr/bin/env python3
"""Builds the chart and the broker of three nodes, checks them against the Kubernetes schemas and the custom resources' own, and against our policy.

needs: kubectl (or kustomize), helm, kubernetes-validate and PyYAML (PyPI). usage: kubernetes.py [VERSION...]
"""
import base64
import hashlib
import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import urllib.parse

import kubernetes_validate
import yaml

import chart

# A copy, because deploy/init creates files that the broker needs.
COPY = tempfile.TemporaryDirectory()
DEPLOY = pathlib.Path(shutil.copytree(pathlib.Path(__file__).parent.parent, f"{COPY.name}/deploy"))
(DEPLOY / ".env").unlink(missing_ok=True)
subprocess.run([DEPLOY / "init"], check=True, stdout=subprocess.DEVNULL)
# The fields of custom resources that we use, from the published schemas of KEDA 2, the Prometheus operator and the RabbitMQ
# cluster operator 2. `!` marks a required field, and `*` stands for any name. Other fields are errors.
SELECTOR = {"matchLabels": {"*": str}, "matchExpressions": [{"key!": str, "operator!": str, "values": [str]}]}
SCALING = {"stabilizationWindowSeconds": int, "selectPolicy": str,
           "policies": [{"type!": str, "value!": int, "periodSeconds!": int}]}
RESOURCES = {"requests": {"*": str}, "limits": {"*": str}}
CUSTOM = {
    "ScaledObject": {
        "scaleTargetRef!": {"name!": str, "kind": str, "apiVersion": str},
        "pollingInterval": int, "cooldownPeriod": int, "minReplicaCount": int, "maxReplicaCount": int,
        "advanced": {"restoreToOriginalReplicaCount": bool, "horizontalPodAutoscalerConfig": {
            "name": str, "behavior": {"scaleDown": SCALING, "scaleUp": SCALING}}},
        "triggers!": [{"type!": str, "name": str, "metadata!": {"*": str}}],
    },
    "PodMonitor": {
        "jobLabel": str, "selector!": SELECTOR, "namespaceSelector": {"any": bool, "matchNames": [str]},
        "podMetricsEndpoints!": [{"port": str, "path": str, "interval": str, "params": {"*": [str]},
                                  "relabelings": [{"sourceLabels": [str], "targetLabel": str, "action": str, "regex": str}]}],
    },
    "PrometheusRule": {"groups": [{"name!": str, "interval": str, "rules": [{
        "alert": str, "expr!": str, "for": str, "labels": {"*": str}, "annotations": {"*": str}}]}]},
    # `policy` checks the containers in `override`.
    "RabbitmqCluster": {
        "replicas": int, "image": str, "persistence": {"storage": str, "storageClassName": str}, "resources": RESOURCES,
        "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [
            {"labelSelector!": SELECTOR, "topologyKey!": str}]}},
        "rabbitmq": {"additionalPlugins": [str], "additionalConfig": str, "advancedConfig": str, "envConfig": str},
        "override": {"statefulSet": {"spec": {"template": {"spec": dict}}}},
    },
}
# What the values of chart.py name, and their user would create.
USERS_OWN = {"keys", "ours", "key", "passwords", "urls"}


def build(folder):
    tool = ["kubectl", "kustomize"] if shutil.which("kubectl") else ["kustomize", "build"]
    text = subprocess.run([*tool, str(folder)], check=True, capture_output=True, text=True).stdout
    return [document for document in yaml.safe_load_all(text) if document]


def custom(value, schema, place="spec"):
    """What is wrong with a value, by a schema as in CUSTOM."""
    if isinstance(schema, type):
        return [] if type(value) is schema else [f"{place} is no {schema.__name__}"]
    if isinstance(schema, list):
        if not isinstance(value, list):
            return [f"{place} is no list"]
        return [wrong for k, item in enumerate(value) for wrong in custom(item, schema[0], f"{place}[{k}]")]
    if not isinstance(value, dict):
        return [f"{place} is no table"]
    fields = {name.rstrip("!"): (inner, name.endswith("!")) for name, inner in schema.items()}
    wrong = [f"no {place}.{name}" for name, (_, required) in fields.items() if required and name not in value]
    for name, item in value.items():
        inner = fields.get(name) or fields.get("*")
        wrong += custom(item, inner[0], f"{place}.{name}") if inner else [f"unknown {place}.{name}"]
    return wrong


def references(documents):
    """What the documents name and nobody has, and what has to agree between them."""
    has = {}
    for document in documents:
        if document["kind"] in ("Secret", "ConfigMap"):
            keys = {**document.get("data", {}), **document.get("stringData", {}), **document.get("binaryData", {})}
            has[document["kind"], document["metadata"]["name"]] = keys
    wrong = []

    def look(value, place):
        if isinstance(value, list):
            for item in value:
                look(item, place)
        if not isinstance(value, dict):
            return
        for field, kind in (("secretKeyRef", "Secret"), ("configMapKeyRef", "ConfigMap"), ("configMapRef", "ConfigMap"),
                            ("secretRef", "Secret"), ("secret", "Secret"), ("configMap", "ConfigMap")):
            to = value.get(field)
            if not isinstance(to, dict) or to.get("optional"):
                continue
            name = to.get("name") or to.get("secretName")
            if name in USERS_OWN:
                continue
            keys = has.get((kind, name))
            wanted = [to["key"]] if "key" in to else [item["key"] for item in to.get("items", [])]
            wrong.extend([f"{place}: no {kind} {name}"] if keys is None else
                         [f"{place}: no key {key} in {kind} {name}" for key in wanted if key not in keys])
        for inner in value.values():
            look(inner, place)

    for document in documents:
        place = f"{document['kind']} {document['metadata']['name']}"
        look(document.get("spec"), place)
        # Passwords may be only in Secrets. $(NAME) and <name> are placeholders.
        if document["kind"] != "Secret" and re.search(r"://[^/\s:@]+:(?!\$\()[^/\s:@]+@|default_pass|\"password\": \"(?!<)", str(document)):
            wrong.append(f"{place}: a password")
    if ("Secret", "broker") in has:
        wrong += credentials(has["Secret", "broker"])
    return wrong


def credentials(secret):
    """Checks that the URLs of the Secret have the users and passwords of its definitions."""
    data = {key: base64.b64decode(value).decode() for key, value in secret.items()}
    users = {user["name"]: base64.b64decode(user["password_hash"]) for user in json.loads(data["definitions.json"])["users"]}
    wrong = []
    for key in ("AMQP_URL", "EXEC_AMQP_URL"):
        url = urllib.parse.urlsplit(data.get(key, ""))
        stored = users.get(url.username, b"")
        if stored[4:] != hashlib.sha256(stored[:4] + (url.password or "").encode()).digest():
            wrong.append(f"Secret broker: {key} and definitions.json differ")
    return wrong


def policy(document):
    wrong, spec = [], document.get("spec", {})
    pod = spec if document["kind"] == "Pod" else spec.get("template", {}).get("spec")
    if document["kind"] == "RabbitmqCluster":
        wrong += [] if spec.get("resources", {}).get("limits") else ["no limits"]
        inner = spec["override"]["statefulSet"]["spec"]["template"]["spec"]
        seccomp = inner.get("securityContext", {}).get("seccompProfile")
        for name, containers in (("rabbitmq", inner["containers"]), ("setup-container", inner["initContainers"])):
            security = next((one.get("securityContext", {}) for one in containers if one["name"] == name), {})
            if security.get("allowPrivilegeEscalation") is not False or security.get("capabilities") != {"drop": ["ALL"]} or not seccomp:
                wrong.append(f"{name}: not `restricted`")
    if not pod:
        return wrong
    is_idle = pod["containers"][0].get("command") == ["sleep", "infinity"]
    grace = pod.get("terminationGracePeriodSeconds", 30)
    if grace < 40 and not is_idle:
        wrong.append(f"a grace of {grace} s is shorter than what a worker needs to requeue its work")
    if any("hostPath" in volume for volume in pod.get("volumes", [])):
        wrong.append("a host path")
    if any(pod.get(key) for key in ("hostNetwork", "hostPID", "hostIPC")):
        wrong.append("a namespace of the host's")
    for container in pod["containers"] + pod.get("initContainers", []):
        name, security = container["name"], container.get("securityContext", {})
        image = container["image"]
        if ":" not in image or image.endswith(":latest"):
            wrong.append(f"{name}: image {image} names no version")
        if not set(container.get("resources", {}).get("limits", {})) >= {"cpu", "memory"}:
            wrong.append(f"{name}: no limits")
        if "requests" not in container.get("resources", {}):
            wrong.append(f"{name}: no requests")
        run_as = {**pod.get("securityContext", {}), **security}
        if security.get("allowPrivilegeEscalation") is not False or not run_as.get("seccompProfile"):
            wrong.append(f"{name}: may get more privileges, or has no seccomp profile")
        if document["metadata"]["name"].endswith("worker-exec") and name.startswith("sandbox-"):
            # The Pod Security Standard `baseline` allows these capabilities.
            if security.get("capabilities") != {"drop": ["ALL"], "add": ["SETUID", "SETGID"]}:
                wrong.append(f"{name}: other capabilities than SETUID and SETGID")
            continue
        if security.get("capabilities") != {"drop": ["ALL"]} or not run_as.get("runAsUser"):
            wrong.append(f"{name}: not `restricted`")
        for probe in ("startupProbe", "livenessProbe", "readinessProbe"):
            if probe not in container and container in pod["containers"] and not is_idle:
                wrong.append(f"{name}: no {probe}")
    return wrong


def newest():
    folder = pathlib.Path(kubernetes_validate.__file__).parent / "kubernetes-json-schema"
    versions = {match[1] for path in folder.iterdir() if (match := re.match(r"v?(\d+\.\d+)", path.name))}
    return sorted(versions, key=lambda version: [int(part) for part in version.split(".")])[-3:]


versions, wrong, documents = sys.argv[1:] or newest(), [], 0
everything = {"broker of three nodes": [*build(DEPLOY / "rabbitmq"), yaml.safe_load((DEPLOY / "rabbitmq/monitor.yaml").read_text())]}
everything["chart"] = chart.render(chart.EVERYTHING)
everything["customised chart"] = chart.render(chart.CUSTOMISED)
everything["chart with existing parts"] = chart.render(chart.EXISTING)
for source, built in everything.items():
    documents += len(built)
    for document in built:
        place = f"{source}: {document['kind']} {document['metadata']['name']}"
        if document["kind"] in CUSTOM:
            wrong += [f"{place}: {problem}" for problem in custom(document.get("spec"), CUSTOM[document["kind"]])]
        else:
            for version in versions:
                try:
                    kubernetes_validate.validate(document, version, strict=True)
                except Exception as error:
                    wrong.append(f"{place} ({version}): {error}")
        wrong += [f"{place}: {problem}" for problem in policy(document)]
    wrong += [f"{source}: {problem}" for problem in references(built)]
print(f"{documents} documents of {', '.join(everything)} against Kubernetes {', '.join(versions)}: {len(wrong)} wrong")
print("\n".join(wrong), file=sys.stderr)
sys.exit(bool(wrong))
