# Upgrades installations of the last release in the middle of their runs, with each of its two fleets.
release=3825c30
if [ -z "${RELEASED_BIN:-}" ]; then
  mkdir -p target/$release
  git archive $release | tar -x -C target/$release
  cargo build --locked --workspace --bins --manifest-path target/$release/Cargo.toml --target-dir target/$release/target
  RELEASED_BIN=$root/target/$release/target/debug
fi
mkdir -m 755 "$work/current" "$work/released" "$work/released/dist"
copy_fleet "$work/current"
git archive $release .dockerignore Makefile deploy examples | tar -x -C "$work/released"
for name in case2code worker-llm worker-exec; do strip -o "$work/released/dist/$name" "$RELEASED_BIN/$name"; done
cp "$work/current/builtin-llm" "$work/released"

install_release() { # FOLDER
  cp -a "$work/released" "$work/$1"
  cd "$work/$1/deploy"
  quietly ./init
  set_in_env COMPOSE_PROFILES=
  write_corpus
}
# Like `git pull`, it keeps what the user has edited.
pull() { tar -C "$work/current" -c --exclude={settings.toml,builtin-llm,definitions.json,urls.env} . | tar -x -C ..; }
has_new_workers() { [ "$(docker exec "$(running worker-llm)" worker-llm --version)" = "$("$work/current/dist/worker-llm" --version)" ]; }

step "$release with submit and a sink"
install_release old-fleet
# An installation from before the standing fleet lacks this line.
sed -i '/^COMPOSE_FILE=/d' .env
# This fleet begins all functions at once. Those that the model holds back must leave room for the first ones.
sed -i 's/^concurrency.*/concurrency = 256/' settings.toml
start_model inf
compose up -d --build
soon has_shard demo
remember_shard demo

step "the upgrade keeps that fleet"
# An even older broker has other permissions. deploy/init and a restart upgrade them.
sed -i 's/(inputs|settings)/inputs/' rabbitmq/definitions.json
quietly docker exec -u rabbitmq "$(running rabbitmq)" rabbitmqctl set_permissions worker-exec '^$' '\.worker-exec$' '\.inputs$'
pull
set_in_env COMPOSE_PROFILES=monitoring
quietly ./init --upgrade
compose up -d --build --force-recreate
has_new_workers
[[ -n $(running sink) && -z $(running coordinator) ]] || fail "the installation has not kept its fleet"
docker exec -u rabbitmq "$(running rabbitmq)" rabbitmqctl -q list_user_permissions worker-exec | grep -qF '\.(inputs|settings)$'
# A worker with another setting is not ready, and an alert names the setting.
other=$COMPOSE_PROJECT_NAME-other
compose run -d --no-deps --use-aliases --name "$other" -e CASE2CODE_TEMPERATURE=0.123 worker-llm
reaches 'count(ALERTS{alertname="SettingsDiffer", alertstate="firing", program="worker-llm", setting="temperature"})' 1
if docker exec "$other" worker-llm probe; then fail "a worker with another setting is ready"; fi
docker rm -f "$other" >/dev/null
finishes demo
compose run --rm sink status
grep -q "$items of $items" "$work/said"
check_dashboards demo
[ "$(value 'count(last_over_time(ALERTS{alertname="SettingsDiffer", setting!="temperature"}[1h]))')" = 0 ] || fail "other settings differ"

step "its next run derives functions, and switches to the standing fleet"
printf 'derive = 1\nmax_functions = 60\n' >>settings.toml
set_in_env RUN=derived COMPOSE_PROFILES=
start_model inf
compose up -d
soon has_shard derived
set_in_env COMPOSE_FILE=compose.yaml:compose.standing.yaml
is_under_way derived || fail "the run was not in mid-run"
# The old worker-llm ends only when it has its answers.
compose up -d &
has_no_sink() { [ -z "$(running sink)" ]; }
soon has_no_sink
hurry
wait $!
[[ -z $(containers_of_project | grep -E 'submit|sink') && -n $(running coordinator) ]] || fail "the installation has not switched"
soon test -e ../output/derived/run.json
python3 "$root/deploy/tests/derived.py" ../output/derived
remove_project

step "$release with make fleet"
install_release standing
start_model
# The script follows the run, and the fleet goes on without it.
begin_fleet() {
  RUN=demo ./fleet >"$work/followed" 2>&1 &
  soon grep -q 'samples written' "$work/followed"
  kill $!
}
begin_fleet
soon has_shard demo
remember_shard demo

step "after the upgrade, make fleet continues it with its own images, and Compose with new ones"
pull
begin_fleet
grep -q 'Using the images with which this run began' "$work/followed"
if has_new_workers; then fail "the run has not kept its images"; fi
compose up -d --build
has_new_workers
finishes demo
