# Follows the manual from nothing to samples. Then two runs go on at once while pods of each kind are deleted and the
# fleet is scaled. Wrong runs fail, a training loop loses its servers, sandboxes are walled in, and the samples outlast the release.
namespace=samples
install_missing prometheus=prometheus
mkdir chart
cd chart
ln -s ../deploy deploy
cp -r "$corpus" corpus
upgrade() { helm upgrade fleet deploy/helm -n $namespace --reset-then-reuse-values "$@" >/dev/null; }
in_files() { k exec fleet-files-0 -- "$@"; }
in_model() { kubectl -n llm exec vllm -- "$@"; }
ends_as() { # CONDITION RUN
  k wait job -l "run=$2" --for 'jsonpath={.status.conditions[0].type}' --timeout 20m
  k wait job -l "run=$2" --for "condition=$1" --timeout 2m
}
exit_codes() { k get pods -l "run=$1" -o 'jsonpath={.items[*].status.containerStatuses[0].state.terminated.exitCode}'; }
logged() { k logs -l "run=$1" --tail -1 | grep -e "$2"; }
same_samples() { for folder in data rejected; do diff -r "$1/$folder" "$2/$folder"; done; }
address_of() { k get pods -l "$1" -o 'jsonpath={.items[0].status.podIP}'; }

step "a scripted model under the manual's name for vLLM"
docker cp ../builtin-llm "$CLUSTER:/usr/local/bin/"
kubectl create namespace llm
soon kubectl -n llm get serviceaccount default
kubectl -n llm apply -f - <<END
apiVersion: v1
kind: Pod
metadata: {name: vllm, labels: {app: vllm}}
spec:
  containers:
    - name: vllm
      image: debian:trixie-slim
      command: [/llm, --listen, "0.0.0.0:8000", --first, "20", --rest, /tmp/answer-all]
      readinessProbe: {tcpSocket: {port: 8000}, periodSeconds: 1}
      volumeMounts: [{name: program, mountPath: /llm}]
  volumes: [{name: program, hostPath: {path: /usr/local/bin/builtin-llm}}]
END
kubectl -n llm expose pod vllm --port 8000
kubectl -n llm wait pod/vllm --for condition=Ready --timeout 5m
in_model touch /tmp/answer-all
# Without that file, the model answers only for the first 20 functions that it has seen. Show it those of the first shards.
model_address=$(kubectl -n llm get pod vllm -o 'jsonpath={.status.podIP}')
../dist/case2code collect corpus --max-functions 20 >early.jsonl
on-node ../dist/case2code write-inputs early.jsonl --llm-url "http://$model_address:8000/v1" >/dev/null

step "the commands of the manual"
documented kubernetes "From a folder" 1 | sed 's/^images:.*/images: {tag: test}/' >values.yaml
cat deploy/helm/one-node.yaml >>values.yaml
cp values.yaml without-runs.yaml
documented kubernetes "From a folder" 2 >documented
timeout 1800 bash -e documented
ends_as Complete first
grep -q '"complete": true' OUT/run.json
test -s OUT/data/part-00000.parquet
if k logs deployment/fleet-worker-exec -c case2code | grep 'no sandbox'; then exit 1; fi
kubectl label namespace $namespace pod-security.kubernetes.io/enforce=baseline
k get secret fleet-passwords -o 'jsonpath={.data}' >passwords

step "an undisturbed run with reviews, from the Hub to a bucket"
commit=$(printf '%040d' 1)
mkdir -p "hub/gated/code/$commit" store
echo "{\"main\": \"$commit\"}" >hub/gated/code/refs.json
python3 - >"hub/gated/code/$commit/code.jsonl" <<'PY'
import json, pathlib
for path in sorted(pathlib.Path("corpus").rglob("*.py")):
    print(json.dumps({"id": str(path), "content": path.read_text(errors="replace")}))
PY
python3 -Bu "$root/bench/common/mock_hub.py" hub >hub.urls &
soon test -s hub.urls
read -r hub downloads <hub.urls
cd store
. "$root/deploy/tests/bucket.sh"
cd ..
ports="$port ${hub##*:} ${downloads##*:}"
k apply -f - <<END
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: relay}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
END
k wait pvc/relay --for 'jsonpath={.status.phase}=Bound' --timeout 5m
volume=$node$(kubectl get pv "$(k get pvc relay -o 'jsonpath={.spec.volumeName}')" -o 'jsonpath={.spec.local.path}')
install -m 644 "$root/deploy/tests/cluster.d/relay.py" "$volume"
python3 "$volume/relay.py" host "$volume" $ports &
k create secret generic keys --from-literal={AWS_ACCESS_KEY_ID=dummy,AWS_SECRET_ACCESS_KEY=dummy,HF_TOKEN=hf_secret}
reviewed='corpus: "hf://datasets/gated/code", volume: false, settings: {review: on, max-functions: 60, shard-size: 10}'
upgrade -f - <<END
# In the next step, the requests that the model holds back must leave room for the others.
workerLlm: {settings: {concurrency: 512}}
jobs:
  secrets: [keys]
  env: {AWS_ENDPOINT_URL: "$AWS_ENDPOINT_URL", HF_ENDPOINT: "$hub"}
  volumes: [{name: relay, persistentVolumeClaim: {claimName: relay}}]
  initContainers:
    - name: relay
      image: case2code/worker-exec:test
      restartPolicy: Always
      command: [sh, -c, "trap exit TERM; python3 /relay/relay.py pod /relay $ports & wait"]
      startupProbe: {exec: {command: [bash, -c, ": </dev/tcp/127.0.0.1/${ports##* }"]}, periodSeconds: 1, failureThreshold: 99}
      volumeMounts: [{name: relay, mountPath: /relay}]
runs:
  calm: {out: "s3://bucket/calm", $reviewed}
END
ends_as Complete calm
ends_as Complete first
logged first 'complete already' # its Job has changed
keys_below() { s3 "bucket?list-type=2&prefix=$1" | grep -oP '(?<=<Key>)[^<]+'; }
download() { for key in $(keys_below "$1"); do s3 "bucket/$key" --create-dirs -o "$key"; done; }
download calm
test "$(ls calm/data | wc -l)" -gt 2

step "two runs at once"
# Each part can write its first shard, but no run can end before its pods are deleted.
in_model rm /tmp/answer-all
upgrade -f - <<END
runs:
  # The model would hold back the test of --review auto, which it has failed in the first run.
  second: {corpus: /data/corpus, out: /data/second, settings: {review: off}}
  third: {out: "s3://bucket/third", parts: 2, $reviewed}
END
soon keys_below third%2Fstages%2Foutcomes

step "metrics tell the runs apart, and KEDA's query finds their work"
cat >prometheus.yml <<END
global: {scrape_interval: 2s}
scrape_configs:
  - job_name: case2code
    static_configs: [{targets: ["$(address_of app=worker-llm):9090", "$(address_of app=worker-exec):9090"]}]
  - job_name: rabbitmq
    metrics_path: /metrics/detailed
    params: {family: [queue_coarse_metrics, queue_consumer_count]}
    static_configs:
      - targets: ["$(address_of app.kubernetes.io/name=rabbitmq):15692"]
        labels: {namespace: $namespace, pod: fleet-rabbitmq-0}
END
on-node prometheus --config.file prometheus.yml --storage.tsdb.path tsdb --web.listen-address 127.0.0.1:9099 2>prometheus.log &
prometheus=$!
holds() { on-node promtool query instant http://127.0.0.1:9099 "$1" | grep '=>'; }
work_of_llm=$(helm template fleet deploy/helm -n $namespace --set keda.enabled=true,monitors.enabled=true -s templates/keda.yaml |
  sed -n '/name: fleet-worker-llm/,$p' | sed '1,/query:/d')
soon holds "($work_of_llm) > 0"
for run in second third; do soon holds "count(case2code_stage_received_total{run='$run'} > 0) == 2"; done
soon holds 'case2code_llm_step_tokens_total{run="third", step="review"} unless on () case2code_llm_step_tokens_total{run="second", step="review"}'
kill $prometheus

step "deleted pods of each kind, and more workers"
in_files test ! -e /data/second/run.json
if keys_below third%2Frun.json; then exit 1; fi
evicted=$(k get pods -l run=third -o 'jsonpath={.items[0].metadata.name}')
k create --raw "/api/v1/namespaces/$namespace/pods/$evicted/eviction" -f - <<END
{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "$evicted"}}
END
k delete pods -l run=second --wait=false
k delete pods -l 'app in (worker-llm, worker-exec, files)' --grace-period 1 --wait=false
k delete pod fleet-rabbitmq-0 --grace-period 1
k delete pods -l run=third --grace-period 0 --force
in_model touch /tmp/answer-all
upgrade --set workerExec.replicas=2,workerLlm.replicas=2
k rollout status deployment --timeout 10m
test "$(k get deployments -o 'jsonpath={.items[*].spec.replicas}')" = "2 2"
ends_as Complete second
ends_as Complete third
k cp fleet-files-0:/data/second second
download third
same_samples OUT second
same_samples calm third
k get secret fleet-passwords -o 'jsonpath={.data}' | cmp - passwords
step "the same samples: $(grep -ho '"samples": [0-9]*' {second,third}/run.json | xargs)"

step "wrong settings and a reached budget"
upgrade -f - <<END
workerExec: {replicas: 1}
workerLlm: {replicas: 1}
serve: {enabled: true}
runs:
  wrong: {corpus: /data/corpus, out: /data/wrong, settings: {shard-size: many}}
  missing: {corpus: "/data/corpuss/*.py", out: /data/missing}
  poor:
    corpus: /data/corpus
    out: /data/poor
    parts: 2
    settings: {writer: openai, review: off, max-functions: 24, shard-size: 4, max-tokens-total: 2}
END
for run in wrong missing poor; do ends_as Failed $run; done
test "$(exit_codes wrong), $(exit_codes missing), $(exit_codes poor)" = "2, 2, 5 5"
logged wrong --shard-size
logged poor --max-tokens-total

step "the manual's upgrade beside these Jobs, with a cache and an authority for worker-llm"
k create configmap my-authority --from-literal "ca.crt=$(k get configmap kube-root-ca.crt -o 'jsonpath={.data.ca\.crt}')"
k apply -f - <<END
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: my-cache}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
END
documented kubernetes "Changing values" 2 >mounts.yaml
change_values() { # HELM NAME: the workers get the name as a label
  helm get values fleet -n $namespace -o yaml >values.yaml
  documented kubernetes "Changing values" 1 | sed "s|^helm\(.*\)|$1\1 -f mounts.yaml --set workerLlm.podLabels.by=$2|" >documented
  bash -e documented >/dev/null
  helm status fleet -n $namespace | grep -x 'STATUS: deployed'
  test -n "$(address_of "by=$2")"
  test "$(exit_codes poor)" = "5 5"
}
change_values helm helm4
if [ -n "${HELM3:-}" ]; then change_values "on-node $HELM3" helm3; fi
upgrade --set runs.poor.settings.max-tokens-total=10000000,runs.wrong=null,runs.missing=null
test -z "$(k get jobs -l run=wrong -o name)"
ends_as Complete poor
k exec deployment/fleet-worker-llm -- test -s /cache/answers/format.json -a -s /authority/ca.crt

step "derived functions with reviews"
upgrade -f - <<END
runs:
  derived: {corpus: /data/corpus, out: /data/derived, settings: {derive: 1, max-functions: 12, review: on}}
END
ends_as Complete derived
k cp fleet-files-0:/data/derived derived
python3 deploy/tests/derived.py derived

step "a training loop that loses its servers"
k rollout status deployment --timeout 10m
in_files sh -c 'case2code make-episodes /tmp/episodes.jsonl --from /data/poor >&2 && cat /tmp/episodes.jsonl' >episodes.jsonl
: >played
on-node env CASE2CODE_URL="http://$(k get service fleet-serve -o 'jsonpath={.spec.clusterIP}'):8080" PYTHONPATH="$root/python" \
  CASE2CODE_TOKEN="$(k get secret fleet-passwords -o 'jsonpath={.data.SERVE_TOKEN}' | base64 -d)" \
  python3 -B "$root/deploy/tests/training_loop.py" episodes.jsonl >played &
training=$!
has_played_more_than() { (($(wc -l <played) > $1)); }
# The Service sends this client to one of the pods, so each is deleted in turn.
for pod in $(k get pods -l app=serve -o name); do
  soon has_played_more_than "$(wc -l <played)"
  k delete "$pod" --grace-period 0 --force
  k rollout status deployment fleet-serve --timeout 10m
done
touch episodes.jsonl.done
wait $training

if [ -n "${KUBE_ROUTER:-}" ]; then
  step "network policies"
  # The chart must leave this pod alone, although it has one of the broker's labels and its port.
  k run neighbour --image case2code/worker-exec:test -l app.kubernetes.io/name=rabbitmq,app=neighbour --command -- \
    python3 -m http.server 5672
  k wait pod/neighbour --for condition=Ready --timeout 5m
  reaches() { k exec "${@:2}" -- timeout 5 bash -c ": </dev/tcp/$1" 2>/dev/null; }
  sandbox=(deployment/fleet-worker-exec -c sandbox-1)
  reaches fleet-rabbitmq/5672 "${sandbox[@]}"
  reaches vllm.llm.svc/8000 neighbour
  for target in vllm.llm.svc/8000 fleet-serve/8080 kubernetes.default.svc/443 10.244.0.1/10250 "$(address_of app=neighbour)/5672"; do
    soon reaches "$target" deployment/fleet-worker-llm
    if reaches "$target" "${sandbox[@]}"; then echo "a sandbox reaches $target" >&2; exit 1; fi
  done
  if reaches fleet-rabbitmq/15672 "${sandbox[@]}" || reaches fleet-rabbitmq/5672 neighbour; then exit 1; fi
else
  step "network policies are NOT enforced without KUBE_ROUTER; chart.py evaluates them"
fi

step "the samples outlast the release, and the next one takes an existing Secret"
helm uninstall fleet -n $namespace --wait --cascade foreground
# Helm may return before the objects are gone, and the next release would then find them half deleted.
has_no_workloads() { test -z "$(k get statefulsets,deployments -o name)"; }
soon has_no_workloads
k create secret generic own --from-literal={BROKER_PASSWORD=first.1,EXEC_BROKER_PASSWORD=second-2}
helm install fleet deploy/helm -n $namespace -f without-runs.yaml --set existingSecret=own --wait --timeout 10m >/dev/null
k cp fleet-files-0:/data/first kept
diff -r OUT kept
in_files case2code status

kill $(jobs -p) 2>/dev/null || true
kubectl delete namespace $namespace llm --wait=false
cd "$work"
