# What the parts of deploy/tests/fleet share. Unless it says otherwise, a function works in deploy/ of an installation.

fail() {
  echo "fleet: $*" >&2
  exit 1
}

# quietly COMMAND...: shows what it says only if it fails.
quietly() { "$@" >"$work/said" 2>&1 </dev/null || { cat "$work/said" >&2; return 1; }; }
compose() { quietly $COMPOSE "$@"; }

# as_documented PAGE HEADING N: runs this block of the manual.
as_documented() {
  local commands
  commands=$(documented "$@")
  [ -n "$commands" ] || fail "the manual has no block $*"
  quietly bash -ec "${commands//docker compose/$COMPOSE}"
}

# set_in_env NAME=VALUE...: edits .env as a user would.
set_in_env() {
  local line
  for line; do
    sed -i "/^${line%%=*}=/d" .env
    echo "$line" >>.env
  done
}

of_project=label=com.docker.compose.project
containers_of_project() { docker ps -a --format '{{.Names}}' --filter "$of_project=$COMPOSE_PROJECT_NAME"; }
# running SERVICE: prints the ids of its containers.
running() { docker ps -q --filter "$of_project=$COMPOSE_PROJECT_NAME" --filter "label=com.docker.compose.service=$1"; }
address() { docker inspect "$(running "$1" | head -n 1)" --format '{{range .NetworkSettings.Networks}}{{.IPAddress}} {{end}}' | cut -d' ' -f1; }
remove_project() {
  containers_of_project | xargs -r docker rm -f -v >/dev/null
  docker volume ls -q --filter "$of_project=$COMPOSE_PROJECT_NAME" | xargs -r docker volume rm >/dev/null
  docker network ls -q --filter "$of_project=$COMPOSE_PROJECT_NAME" | xargs -r docker network rm >/dev/null
}

value() {
  curl -fsS "http://127.0.0.1:$PROMETHEUS_PORT/api/v1/query" --data-urlencode "query=$1" |
    python3 -c 'import json,sys; r=json.load(sys.stdin)["data"]["result"]; print(int(float(r[0]["value"][1])) if r else 0)'
}
is_at_least() { (($(value "$1") >= $2)); }
reaches() { soon is_at_least "$@"; }
dashboards() { python3 -B "$root/deploy/tests/dashboards.py" "http://127.0.0.1:$PROMETHEUS_PORT" "$@"; }

# check_dashboards RUN [FLAG...]: waits until the rates have fallen to 0, and compares the panels with run.json.
check_dashboards() {
  reaches 'max(timestamp(up))' $(($(stat -c %Y "../output/$1/run.json") + 30))
  dashboards --run "$1" --finished "../output/$1/run.json" "${@:2}"
}

# Writes ../input: two copies of examples/, in each of which the functions have other names. `items` is their number.
write_corpus() {
  mkdir ../input
  items=$(python3 - "$root/examples" ../input/functions.jsonl <<'PY'
import json, pathlib, re, sys
items = 0
with open(sys.argv[2], "w") as rows:
    for path in sorted(pathlib.Path(sys.argv[1]).glob("*.py")):
        source = path.read_text()
        names = re.findall(r"^def (\w+)", source, re.M)
        for copy in range(2):
            items += len(names)
            content = re.sub(rf"\b({'|'.join(names)})\b", rf"\1_{copy}", source)
            print(json.dumps({"id": f"{path.stem}-{copy}", "content": content}), file=rows)
print(items)
PY
  )
  printf 'without_screens = ["duplicate"]\nconcurrency = 4\nwriter = "openai"\nreview = "on"\nmutants = 10\n' >>settings.toml
  chmod -R a+rX ../input
  set_in_env INPUT_DIR=../input INPUT=/input/functions.jsonl SHARD_SIZE=10 PRICE=100,400 \
    OPENAI_BASE_URL=http://host.docker.internal:18191/v1
}

# start_model [SECONDS]: many checks need a run that goes on. So until `hurry` is called, the model takes so long for all
# but the first functions.
start_model() {
  local bridge first=(--first 30)
  bridge=$(docker network inspect bridge --format '{{(index .IPAM.Config 0).Gateway}}')
  if [ -n "$server" ]; then kill "$server"; wait "$server" || true; fi
  rm -f "$work/hurry"

  # Requests arrive in any order, so the functions of the first shard of `write_corpus` are named.
  if [ -e ../input/functions.jsonl ]; then
    first+=(--first-names "$(grep -oP '(?<=\\n|")def \K\w+' ../input/functions.jsonl | sed -n 1,10p | paste -sd,)")
  fi
  ../builtin-llm --listen "${bridge:-0.0.0.0}:18191" --latency 0.05 "${first[@]}" --max-wait "${1:-8}" --rest "$work/hurry" >"$work/llm.log" &
  server=$!
}
hurry() { touch "$work/hurry"; }

has_shard() { [ -e "../output/$1/data/part-00000.parquet" ]; }
is_under_way() { has_shard "$1" && [ ! -e "../output/$1/run.json" ]; }

# finishes RUN: waits for its end. Each item must have one outcome, and the first shard must be the one that `remember_shard` saw.
remember_shard() { first_shard=$(stat -c '%i %y' "../output/$1/data/part-00000.parquet"); }
finishes() {
  is_under_way "$1" || fail "$1 was not in mid-run"
  hurry
  soon test -e "../output/$1/run.json"
  [ "$(stat -c '%i %y' "../output/$1/data/part-00000.parquet")" = "$first_shard" ] || fail "$1 has begun anew"
  python3 - "../output/$1/run.json" "$items" <<'PY'
import json, sys
counts, items = json.load(open(sys.argv[1]))["counts"], int(sys.argv[2])
assert counts["items"] == items == counts["accepted"] + counts["rejected"] and counts["accepted"] > items / 2, counts
PY
}

gives_rewards() {
  local answer='{"completion": "def f(x): return x + 1", "function_name": "f", "examples": [{"input": "x=1", "output": "2"}]}'
  curl -fsS -H "Authorization: Bearer $(sed -n 's/^SERVE_TOKEN=//p' .env)" "http://127.0.0.1:$SERVE_PORT/verify" -d "$answer" |
    grep -q '"reward":1.0'
}
