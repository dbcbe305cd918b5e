"""Lints and renders the chart, without a cluster. kubernetes.py checks the results against the schemas.

needs: helm, promtool and PyYAML
"""

import itertools
import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

import yaml
from policies import Host, reaches

DEPLOY = Path(__file__).resolve().parent.parent
MODEL = "llm: {urls: ['http://a/v1'], model: small}\n"
EVERYTHING = """
llm: {urls: ["http://a/v1", "http://b/v1"], apiKey: hunter2}
images: {repository: "images.example.org:5000/team", tag: "1.0", pullPolicy: Always, pullSecrets: [pull]}
storageClass: fast
nodeSelector: {pool: common}
tolerations: [{key: spot, operator: Exists}]
jobs: {secrets: [keys], env: {AWS_REGION: north}}
workerExec: {sandboxes: 3, memoryLimit: 1024, runtimeClassName: gvisor, nodeSelector: {pool: untrusted}}
serve: {enabled: true}
monitors: {enabled: true, labels: {release: stack}}
dashboards: {enabled: true}
keda: {enabled: true}
runs:
  whole: {corpus: /data/code, out: /data/whole}
  split: {corpus: ["s3://a/b", "hf://datasets/a/b"], out: "s3://a/c", parts: 3, volume: false}
"""
EXISTING = """
llm: {urls: ["http://a/v1"], existingSecret: key}
existingSecret: passwords
serviceAccount: {existing: mine}
volume: {existingClaim: shared, accessMode: ReadWriteMany}
broker: {existing: {secret: urls, port: 5671, addresses: [192.0.2.1/32], namespace: queues, podLabels: {app: rabbit}}}
runs: {"1": {corpus: /data/code, out: /data/whole}}
"""
CUSTOMISED = """
llm: {urls: ["http://a/v1"], apiKey: hunter2}
images: {digests: {worker-exec: "sha256:DIGEST"}}
podLabels: {team: data}
affinity: {podAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: zone}]}}
workerLlm: &worker
  podLabels: {tier: worker}
  podAnnotations: {note: mine}
  env: {SSL_CERT_FILE: /authority/ca.crt}
  volumes: [{name: authority, configMap: {name: ours}}]
  volumeMounts: [{name: authority, mountPath: /authority}]
workerExec: {<<: *worker, imports: [numpy, pandas]}
serve: {<<: *worker, enabled: true}
runs: {whole: {corpus: /data/code, out: /data/whole}}
""".replace("DIGEST", 64 * "a")
RESOLVERS = {
    "CoreDNS": (Host("kube-system"), 53),
    "a node's cache": (Host(address="169.254.20.10"), 53),
    "GKE": (Host(address="169.254.169.254"), 53),
    "EKS": (Host(address="10.100.0.10"), 53),
    "EKS in 10.0.0.0/8": (Host(address="172.20.0.10"), 53),
    "OpenShift": (Host("openshift-dns"), 5353),
}


def helm(values, *command):
    line = ["helm", *command, DEPLOY / "helm", "--namespace=team", "--kube-version=1.29.0", "--values=-"]
    return subprocess.run(line, input=values, capture_output=True, text=True)


def render(values, release="fleet"):
    done = helm(values, "template", release)
    assert done.returncode == 0, done.stderr
    return [document for document in yaml.safe_load_all(done.stdout) if document]


def of_kind(documents, *kinds):
    return [document for document in documents if document["kind"] in kinds]


def templates(documents):
    """The template of each kind of pod."""
    found = [document["spec"]["template"] for document in of_kind(documents, "Deployment", "StatefulSet", "Job")]
    return {template["metadata"]["labels"].get("app", "broker"): template for template in found}


def pods(documents, namespace="team"):
    return {kind: Host(namespace, template["metadata"]["labels"]) for kind, template in templates(documents).items()}


def run_with(settings):
    return MODEL + f"runs: {{a: {{corpus: /data/code, out: /data/a, settings: {{{settings}}}}}}}\n"


class Values(unittest.TestCase):
    def test_lint_and_the_values_of_the_manual(self):
        blocks = re.findall(r"```yaml\n(.*?)```", (DEPLOY.parent / "docs/kubernetes.md").read_text(), re.S)
        self.assertLessEqual(blocks[0].count("\n"), 10)
        for values in ["", EVERYTHING, EXISTING, (DEPLOY / "helm/one-node.yaml").read_text(), *blocks]:
            done = helm(values, "lint", "--strict")
            self.assertEqual(done.returncode, 0, done.stdout)
            render(values)

    def test_the_version_is_that_of_the_programs(self):
        version = re.search(r'^version = "(.+)"', (DEPLOY.parent / "Cargo.toml").read_text(), re.M)[1]
        chart = yaml.safe_load((DEPLOY / "helm/Chart.yaml").read_text())
        self.assertEqual((chart["version"], chart["appVersion"]), (version, version))

    def test_wrong_values_are_named(self):
        for values, word in {
            "workerExec: {replica: 2}": "replica",
            "workerExec: {sandboxes: 0}": "sandboxes",
            "llm: {urls: ['vllm:8000']}": "urls",
            "broker: {existing: {secret: a}}": "addresses",
            "broker: {existing: {secret: a, addresses: [0.0.0.0/0]}}": "addresses",
            "keda: {enabled: true}": "monitors.enabled",
            "runs: {a: {corpus: /data/code, out: /data/a}}": "llm.urls",
            "runs: {a: {out: /data/a}}": "corpus",
            "runs: {a: {corpus: /data/code, out: /data/../tmp/a}}": "would be lost",
            run_with("") + "volume: {enabled: false}": "would be lost",
            MODEL + "runs: {a: {corpus: /c, out: /data/a}, b: {corpus: /c, out: /data/a/}}": "the same `out`",
            "runs: {a: {corpus: code, out: /data/a}}": "absolute path",
            "runs: {a: {corpus: /data/code, out: 's3://a/b', volume: false}}": "on a volume",
            "workerExec: {podLabels: {app: worker-llm}}": "podLabels cannot have `app`",
            "images: {digests: {coordinator: latest}}": "digests",
            "broker: {size: 1Gi}": "broker.size",
            run_with("stay: true"): "stay",
            run_with("model: large"): "llm.model",
            run_with("timeout: 3.5"): "workerExec.timeout",
            run_with("imports: numpy"): "workerExec.imports",
        }.items():
            self.assertIn(word, helm(values, "template", "fleet").stderr, values)

    def test_settings_become_flags(self):
        settings = "review: off, n: 2, chat: true, frugal: false, stability: false, max-tokens-total: 30000000"
        settings += ", price: [0.15, 0.6]"
        run = templates(render(run_with(settings + ", task: [induction, deduction], extra-body: {k: 1}")))["run"]
        flags = "--review=off --n=2 --chat --stability=false --max-tokens-total=30000000 --task=induction"
        flags += ' --task=deduction --extra-body={"k":1} /data/code --out=/data/a --fleet --run=a --startup-wait=600'
        self.assertCountEqual(run["spec"]["containers"][0]["args"], [*flags.split(), "--price=0.15,0.6"])

    def test_a_job_is_replaced_only_if_it_changes(self):
        usual = run_with("max-cost: 1")
        variants = usual, usual + "workerExec: {replicas: 9}", run_with("max-cost: 2")
        first, scaled, raised = (of_kind(render(values), "Job")[0]["metadata"]["name"] for values in variants)
        self.assertTrue(first == scaled != raised)

    def test_values_reach_their_pods(self):
        documents = render(EVERYTHING)
        for kind, template in templates(documents).items():
            spec = template["spec"]
            self.assertEqual(spec["nodeSelector"], {"pool": "untrusted" if kind == "worker-exec" else "common"})
            self.assertEqual(spec["tolerations"][0]["key"], "spot")
            self.assertEqual("runtimeClassName" in spec, kind == "worker-exec")
            self.assertEqual("serviceAccountName" in spec, kind in ("run", "files"))
            self.assertEqual("'fleet-llm'" in str(spec), kind == "worker-llm")
            self.assertEqual("'BROKER_PASSWORD'" in str(spec), kind not in ("worker-exec", "broker"))
        self.assertEqual(str(documents).count("'storageClassName': 'fast'"), 2)
        self.assertNotIn("hunter2", str(documents))
        self.assertEqual({document["metadata"]["namespace"] for document in documents}, {"team"})
        self.assertFalse(of_kind(render(EXISTING), "Secret", "ServiceAccount", "PersistentVolumeClaim", "Service"))
        self.assertNotIn("Claim", str(render("{volume: {enabled: false}, broker: {persistent: false}}")))

    def test_the_users_values_are_added_to_those_of_the_chart(self):
        found = templates(render(CUSTOMISED))
        for kind, template in found.items():
            metadata, spec = template["metadata"], template["spec"]
            [terms] = spec["affinity"]["podAffinity"].values()
            places = ["zone", "kubernetes.io/hostname"] if kind in ("run", "files") else ["zone"]
            self.assertEqual([term["topologyKey"] for term in terms], places)
            self.assertEqual(metadata["labels"]["team"], "data")
            own = ["tier" in metadata["labels"], "note" in metadata.get("annotations", {}), "'ours'" in str(spec)]
            own.append(str(spec["containers"][0]).count("/authority") == 2)
            self.assertEqual(set(own), {kind in ("worker-llm", "worker-exec", "serve")}, kind)
        sandbox = found["worker-exec"]["spec"]["containers"][1]
        self.assertNotIn("authority", str(sandbox))
        self.assertRegex(sandbox["image"], "^case2code/worker-exec:[0-9.]+@sha256:a+$")
        self.assertEqual(sandbox["resources"]["limits"]["memory"], f"{800 + 2 * 256}Mi")


class Network(unittest.TestCase):
    def check(self, documents, own, brokers):
        """All pods reach DNS and the broker, and sandboxes nothing else."""
        hosts = {**own, **{name: host for name, (host, _) in {**RESOLVERS, **brokers}.items()}}
        hosts["internet"] = Host(address="192.0.2.9")
        hosts["neighbour"] = Host(own["worker-exec"].namespace, {"app": "rabbit"})
        hosts["another broker"] = pods(render("", "other"))["broker"]
        dns = {(name, port, protocol) for name, (_, port) in RESOLVERS.items() for protocol in ("TCP", "UDP")}
        needed = dns | {(name, port, "TCP") for name, (_, port) in brokers.items()}
        for kind, pod in own.items():
            ways = itertools.product(hosts, (53, 80, 443, 988, 5353, 5671, 5672, 8080, 9090, 15672), ("TCP", "UDP"))
            allowed = {(name, *way) for name, *way in ways if reaches(documents, pod, hosts[name], *way)}
            self.assertLessEqual(dns if kind == "broker" else needed, allowed, kind)
            if kind == "worker-exec":
                self.assertEqual(allowed, needed)

    def test_with_the_charts_broker(self):
        documents = render(EVERYTHING)
        own = pods(documents)
        self.check(documents, own, {"broker": (own["broker"], 5672)})
        self.assertTrue(reaches(documents, Host("monitoring"), own["broker"], 15692))
        self.assertTrue(reaches(documents, Host("monitoring"), own["run"], 9090))
        for stranger in pods(render(EVERYTHING, "other")).values():
            self.assertTrue(reaches(documents, stranger, Host(), 1, "UDP") and reaches(documents, Host(), stranger, 1))
            self.assertFalse(reaches(documents, stranger, own["broker"], 5672))

    def test_with_an_existing_broker(self):
        documents = render(EXISTING)
        brokers = {"address": (Host(address="192.0.2.1"), 5671), "pod": (Host("queues", {"app": "rabbit"}), 5671)}
        self.check(documents, pods(documents), brokers)

    def test_with_the_cluster_of_the_operator(self):
        manual = (DEPLOY.parent / "docs/kubernetes.md").read_text()
        values = re.search(r"```yaml\n(.*?)```", manual.partition("## A broker of three nodes")[2], re.S)[1]
        of_operator = (DEPLOY / "rabbitmq/cluster.yaml").read_text()
        cluster, *policies = yaml.safe_load_all(of_operator.replace("namespace: case2code", "namespace: team"))
        documents = render(MODEL + values + "runs: {a: {corpus: /data/code, out: /data/a}}")
        self.assertFalse(of_kind(documents, "StatefulSet")[1:], "only the pod for files is left")
        broker = Host("team", {"app.kubernetes.io/name": cluster["metadata"]["name"]})
        for pod in pods(documents).values():
            self.assertTrue(reaches(documents + policies, pod, broker, 5672))
        self.assertTrue(reaches(documents + policies, broker, broker, 25672))
        self.assertFalse(reaches(documents + policies, Host("team"), broker, 5672))
        operator = Host("rabbitmq-system", {"app.kubernetes.io/component": "rabbitmq-operator"})
        self.assertTrue(reaches(documents + policies, operator, broker, 15672))

        def settings(text):
            return {line for line in text.splitlines() if not line.startswith(("#", "load_definitions"))}

        shipped = settings((DEPLOY / "rabbitmq/rabbitmq.conf").read_text())
        self.assertLessEqual(shipped, settings(cluster["spec"]["rabbitmq"]["additionalConfig"]))


class Scaling(unittest.TestCase):
    def test_only_the_live_runs_of_this_release_count(self):
        series = []
        for release, queue, messages, consumers in [
            ("fleet", "a.inputs", 1, 2),
            ("fleet", "b.part-0-of-2.inputs", 2, 2),
            ("fleet", "a.functions", 4, 1),
            ("fleet", "a.repairs", 8, 1),
            ("fleet", "a.outcomes", 16, 1),
            ("fleet", "stopped.inputs", 32, 0),
            ("fleet", "stopped.functions", 64, 0),
            ("other", "stopped.inputs", 128, 1),
        ]:
            labels = f'{{namespace="team", pod="{release}-rabbitmq-0", queue="{queue}"}}'
            series.append({"series": f"rabbitmq_detailed_queue_messages{labels}", "values": str(messages)})
            series.append({"series": f"rabbitmq_detailed_queue_consumers{labels}", "values": str(consumers)})
        scalers = {scaler["metadata"]["name"]: scaler["spec"] for scaler in of_kind(render(EVERYTHING), "ScaledObject")}
        queries = []
        for name, work in (("fleet-worker-exec", 3), ("fleet-worker-llm", 12)):
            self.assertEqual(scalers[name]["minReplicaCount"], 1)
            query = scalers[name]["triggers"][0]["metadata"]["query"]
            for time, value in (("1m", work), ("1h", 0)):
                queries.append({"expr": query, "eval_time": time, "exp_samples": [{"labels": "{}", "value": value}]})
        test = {"tests": [{"interval": "1m", "input_series": series, "promql_expr_test": queries}]}
        subprocess.run(["promtool", "test", "rules", "/dev/stdin"], input=yaml.safe_dump(test), text=True, check=True)


class ClusterTest(unittest.TestCase):
    def test_an_early_failure_leaves_the_users_cluster_alone(self):
        """It fails while it builds the images, or while it starts its own cluster."""
        for build in ("false", "true"):
            with tempfile.TemporaryDirectory() as folder:
                tests = shutil.copytree(DEPLOY / "tests", Path(folder, "deploy/tests"))
                (tests / "build.sh").write_text(f"build_fleet() {{ {build}; }}\n")
                (tests / "install.sh").write_text("as_root=()\n")
                scripts = {"local-kubernetes": 'echo "$1" >&2; [ "$1" != up ]'}
                scripts |= dict.fromkeys(("kubectl", "helm", "docker"), "echo USED >&2")
                for name, script in scripts.items():
                    (tests / name).write_text(f"#!/bin/sh\n{script}\n")
                    (tests / name).chmod(0o755)
                environment = {**os.environ, "PATH": f"{tests}:{os.environ['PATH']}"}
                done = subprocess.run([tests / "cluster"], env=environment, capture_output=True, text=True)
            self.assertTrue(done.returncode and "down" in done.stderr and "USED" not in done.stderr, done.stderr)


if __name__ == "__main__":
    unittest.main()
