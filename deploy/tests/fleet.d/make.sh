# `make fleet` takes a folder and a server on localhost, or neither.
mkdir -m 755 "$work/make"
copy_fleet "$work/make"
cd "$work/make/deploy"
start_model
hurry
make_fleet() { COMPOSE_PROFILES=${profiles:-monitoring} timeout 900 make -s -C .. fleet "$@" >"$work/said" 2>&1; }
with_model() { make_fleet LLM_URL=http://localhost:18191/v1 "$@"; }
shows() { grep -q "$1" "$work/said" || fail "make has not said $1, but: $(<"$work/said")"; }

step "make fleet"
echo 'cache = "/cache"' >>settings.toml
mkdir -m 755 '../my code'
install -m 644 ../examples/{dates,roman}.py '../my code'
with_model CORPUS='my code' || true
shows '^[1-9][0-9]* samples: .*/output/my-code/data$'
docker exec "$(running worker-llm)" test -s /cache/format.json

step "a changed corpus"
rm '../my code/roman.py'
if with_model CORPUS='my code'; then fail "the samples of another corpus count as finished"; fi
shows 'coordinator has stopped'

step "a second corpus restarts no worker"
worker_starts() { docker inspect --format '{{.Id}} {{.State.StartedAt}}' $(running worker-llm) $(running worker-exec) $(running sandbox); }
before=$(worker_starts)
with_model CORPUS=examples/lists.py || true
shows ' samples: .*/output/lists-py/data$'
[ "$(worker_starts)" = "$before" ] || fail "a second corpus has restarted workers"

step "without a model"
profiles=monitoring,serve make_fleet || true
shows ' samples: .*/output/demo-builtin/data$'
soon gives_rewards
check_dashboards demo-builtin
quietly make -s -C .. fleet-stop
[ -z "$(containers_of_project)" ] || fail "make fleet-stop has left $(containers_of_project)"
