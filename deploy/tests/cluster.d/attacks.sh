# Runs the attack suite against the sandboxes of the chart's worker-exec.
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
namespace=attacks
kubectl create namespace $namespace
kubectl label namespace $namespace pod-security.kubernetes.io/enforce=baseline
soon k get serviceaccount default
# The pod of worker-exec without the worker.
helm template fleet deploy/helm -n $namespace -f deploy/helm/one-node.yaml --set images.tag=test,workerExec.sandboxes=3 \
  -s templates/worker-exec.yaml >worker-exec.yaml
k create --dry-run=client -o json -f - <worker-exec.yaml | python3 -c '
import json, sys
spec = json.load(sys.stdin)["spec"]["template"]["spec"]
del spec["containers"][0]
print(json.dumps({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "attacked"}, "spec": spec}))' | k apply -f -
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
