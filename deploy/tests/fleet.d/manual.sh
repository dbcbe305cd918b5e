# Follows docs/compose.md in a new installation: it starts, scales the workers, adds a second run, stops and continues.
# During the run and after it, every query of every dashboard is sent to Prometheus.
mkdir -m 755 "$work/manual"
copy_fleet "$work/manual"
cd "$work/manual"

step "start"
as_documented compose Start 1
cd deploy
write_corpus
start_model
# Grafana's image is not needed.
echo 'services: {grafana: {image: "debian:trixie-slim", command: [sleep, infinity], init: true}}' >compose.override.yaml
if [[ $(docker-compose version --short 2>/dev/null) == 1.* ]]; then
  if docker-compose up -d >"$work/said" 2>&1; then fail "Compose 1 has started the fleet"; fi
  grep -q 'needs Compose 2' "$work/said"
  [ -z "$(containers_of_project)" ] || fail "Compose 1 has created containers"
fi
as_documented compose Start 2
for service in coordinator worker-llm worker-exec sandbox prometheus grafana; do
  [ -n "$(running $service)" ] || fail "$service has not started"
done
[ -z "$(running case2code)" ] || fail "the command line has started as a service"
soon has_shard demo
remember_shard demo
as_documented compose Start 3
grep -q 'worker-llm' "$work/said"

step "what the containers are, and may do"
# Python's own image has no .pyc files. Ours must have valid ones, or every program compiles what it imports.
imports=$(docker exec "$(running worker-exec)" python3 -v -c 'import decimal, json, typing' 2>&1)
if grep '^# code object from .*\.py$' <<<"$imports" >&2 || [[ $imports != *"typing.cpython-"*".pyc matches"* ]]; then
  fail "the image of worker-exec lacks .pyc files"
fi
is_healthy() { [ "$(docker inspect "$(running "$1")" --format '{{.State.Health.Status}}')" = healthy ]; }
for service in coordinator worker-llm worker-exec rabbitmq; do soon is_healthy $service; done
# The user of worker-exec cannot use the management API.
user=worker-exec:$(sed -n 's/^EXEC_BROKER_PASSWORD=//p' .env)
code=$(curl -sS -o "$work/api" -w '%{http_code}' -u "$user" "http://$(address rabbitmq):15672/api/queues/%2F/demo.inputs")
[ "$code" = 401 ] || fail "the management API said $code to worker-exec"
# Other containers reach the broker, but not Erlang's ports.
reachable=$(docker exec "$(running worker-exec)" python3 -c '
import socket
print([port for port in (5672, 4369, 25672) if not socket.socket().connect_ex(("rabbitmq", port))])')
[ "$reachable" = '[5672]' ] || fail "worker-exec reaches these ports of the broker: $reachable"
# promtool checks the names, units and help texts of our metrics.
for service in coordinator worker-llm worker-exec; do
  curl -fsS "http://$(address $service):9090/metrics" | docker exec -i "$(running prometheus)" promtool check metrics
done

step "more workers"
reaches 'count(case2code_exec_slots == 2)' 1
first_worker_exec=$(running worker-exec)
as_documented compose "Add workers" 1
reaches 'count(case2code_exec_slots == 3)' 1
reaches 'count(case2code_stage_received_total{run="demo", stage="write-inputs"} > 0)' 2
[ "$(running worker-exec)" = "$first_worker_exec" ] || fail "worker-exec was replaced"
reaches 'count(case2code_run_time_left_seconds{run="demo"} > 0)' 1
soon dashboards --run demo

step "a second run"
mkdir -m 755 ../more
install -m 644 ../examples/roman.py ../more
as_documented compose "A second run" 1
is_under_way demo || fail "the second run was not beside the first"

step "stop and continue"
as_documented compose "Stop and continue" 1
reaches 'count(case2code_exec_slots == 2)' 1
finishes demo

step "dashboards and alerts"
set_in_env COMPOSE_PROFILES=grafana,serve
compose up -d
soon gives_rewards
check_dashboards more
soon dashboards --run demo --finished ../output/demo/run.json --complete
check_dashboards demo ${PICTURE:+--picture "$PICTURE"}
as_documented compose Start 3
grep -q 'complete' "$work/said"
# A new container of Prometheus has the data of the old one, and a restarted coordinator still tells of its run.
compose up -d --no-deps --force-recreate prometheus
compose restart coordinator
reaches 'max(timestamp(case2code_run_state{run="demo", state="finished"} == 1))' $((EPOCHSECONDS + 10))
check_dashboards demo
for sandbox in $(running sandbox); do
  [ "$(docker inspect "$sandbox" --format '{{.RestartCount}}')" = 0 ] || fail "a sandbox has ended"
done

step "without the broker"
docker kill "$(running rabbitmq)" >/dev/null
reaches 'count(ALERTS{alertname="BrokerDown"})' 1
for service in worker-llm worker-exec; do
  if docker exec "$(running $service)" $service probe; then fail "$service is ready without a broker"; fi
  [ "$(docker inspect "$(running $service)" --format '{{.RestartCount}}')" = 0 ] || fail "$service has ended"
done
compose down -v
left=$(containers_of_project; docker volume ls -q --filter "name=$COMPOSE_PROJECT_NAME"; docker network ls -q --filter "name=$COMPOSE_PROJECT_NAME")
[ -z "$left" ] || fail "left over: $left"
