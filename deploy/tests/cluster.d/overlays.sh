# Follows the manual from nothing to samples. Then a second run loses pods of every role and is scaled, a training loop
# loses its server, a third run has three parts, a fourth derives and reviews, and the attack suite runs against a pod.
namespace=case2code
sed -i 's/newTag: [0-9.]*/newTag: test/' deploy/kubernetes/base/kustomization.yaml
rm deploy/.env

step "the commands of the documentation"
documented legacy "Overlays" 1 >documented
timeout 1200 bash -e documented
grep -q '"complete": true' OUT/run.json
test -s OUT/data/part-00000.parquet
if k logs deployment/worker-exec -c case2code | grep 'no sandbox'; then exit 1; fi

step "a second run, with deleted pods"
dev=deploy/kubernetes/overlays/dev
sed -i 's/- CASE2CODE_RUN=demo/- CASE2CODE_RUN=second\n      - CASE2CODE_SHARD_SIZE=4\n      - CASE2CODE_VALIDATION=0.2/' $dev/kustomization.yaml
kubectl apply -k $dev
soon k exec sink-0 -- test -e /data/second/.state/run.jsonl
soon k exec sink-0 -- sh -c 'grep -qs index /data/second/.state/journal-* || test -d /data/second/stages'
k delete pods --wait=false --selector 'app in (submit, sink, worker-llm, worker-exec)' --grace-period 1
k delete pod rabbitmq-0 --grace-period 1
k scale deployment worker-exec --replicas 2
soon k exec sink-0 -- test -e /data/second/run.json
k cp sink-0:/data/second second
k rollout status deployment worker-exec --timeout 10m
k scale deployment worker-exec --replicas 1

step "a training loop that loses a server"
k rollout status deployment serve --timeout 10m
k exec sink-0 -- sh -c 'case2code make-episodes /data/episodes.jsonl --from /data/second >&2 && cat /data/episodes.jsonl' >episodes.jsonl
: >played
on-node env \
  CASE2CODE_URL="http://$(k get service serve -o 'jsonpath={.spec.clusterIP}'):8080" PYTHONPATH="$root/python" \
  CASE2CODE_TOKEN="$(k get secret broker -o 'jsonpath={.data.SERVE_TOKEN}' | base64 -d)" \
  python3 -B "$root/deploy/tests/training_loop.py" episodes.jsonl >played &
training=$!
# The Service sends this client to one of the pods, so each is deleted in turn.
for pod in $(k get pods --selector app=serve -o name); do
  before=$(wc -l <played)
  soon sh -c "test \$(wc -l <played) -gt $before"
  k delete "$pod" --grace-period 0 --force
  k rollout status deployment serve --timeout 10m
done
touch episodes.jsonl.done
wait "$training"
step "$(wc -l <played) batches had the right rewards"

step "three parts"
kubectl apply -k deploy/kubernetes/overlays/dev-parts
soon k exec sink-0 -- test -e /output/parts/run.json
k cp sink-0:/output/parts parts
k exec sink-0 -- case2code status | grep -c '^PART' | grep -qx 3
for folder in data validation rejected; do diff -r second/$folder parts/$folder; done
python3 - <<'PY'
import json
first, second, parts = (json.load(open(f"{name}/run.json"))["counts"] for name in ("OUT", "second", "parts"))
assert second == parts and second["samples"] == first["samples"] > 0, (first, second, parts)
print(second["items"], "items,", second["samples"], "samples")
PY

step "derived functions with reviews"
llm=$(k get nodes -o 'jsonpath={.items[0].status.addresses[?(@.type=="InternalIP")].address}'):18192
docker cp builtin-llm "$CLUSTER:/usr/local/bin/"
docker exec --detach "$CLUSTER" builtin-llm --listen "$llm"
k delete statefulsets,deployments --all --wait
sed -i "s|- CASE2CODE_RUN=second|- CASE2CODE_RUN=derived\n      - CASE2CODE_DERIVE=1\n      - CASE2CODE_MAX_FUNCTIONS=12|
  s|- CASE2CODE_WRITER=builtin.*|- OPENAI_BASE_URL=http://$llm/v1\n      - CASE2CODE_REVIEW=on|" $dev/kustomization.yaml
kubectl apply -k $dev
soon k exec sink-0 -- test -e /data/derived/run.json
k cp sink-0:/data/derived derived
python3 deploy/tests/derived.py derived

suite=(cargo test --quiet --locked --workspace --test suite --)
if [ -n "${CASE2CODE_BIN:-}" ]; then
  if ! path=$(program sandbox-suite); then
    step "the attacks were SKIPPED, because they need the program sandbox-suite"
    return
  fi
  suite=("$path")
  # Several crates have a test program of the name `suite`. The others would run no test and succeed.
  "$path" --list --ignored | grep containers_of_somebody_else >/dev/null || { echo "$path is not the suite of crates/sandbox" >&2; exit 1; }
fi

step "attacks"
# The pod of worker-exec without the worker, and with a third sandbox.
k get deployment worker-exec -o json | python3 -c '
import json, sys
spec = json.load(sys.stdin)["spec"]["template"]["spec"]
third = lambda entry: json.loads(json.dumps(entry).replace("-2", "-3"))
spec["containers"] = [*spec["containers"][1:], third(spec["containers"][2])]
spec["volumes"].append(third(spec["volumes"][2]))
print(json.dumps({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "attacked"}, "spec": spec}))' | k apply -f -
k delete statefulsets,deployments --all --wait=false
k wait --for=condition=Ready pod/attacked --timeout 10m
ln -s "$node/var/lib/kubelet/pods/$(k get pod attacked -o 'jsonpath={.metadata.uid}')/volumes/kubernetes.io~empty-dir/sandboxes" s
attack() { (cd "$root" && TEST_POD_SOCKETS=$work/s "${suite[@]}" --ignored containers_of_somebody_else); }
attack
[ "$(k get pod attacked -o 'jsonpath={.status.containerStatuses[*].restartCount}')" = "0 0 0" ]

step "a sandbox removes what a killed one has left"
k exec attacked -c sandbox-1 -- python3 -c 'import os; os.setuid(10042); os.makedirs("/scratch/a/b", 0o700)'
k exec attacked -c sandbox-1 -- sh -c 'kill 1' || true
soon k wait pod/attacked --for 'jsonpath={.status.containerStatuses[0].restartCount}=1' --timeout 1s
k wait --for=condition=Ready pod/attacked --timeout 10m
# A sandbox removes old files when a worker connects, and the attack suite connects as one.
attack
k exec attacked -c sandbox-1 -- sh -c '! test -e /scratch/a'
