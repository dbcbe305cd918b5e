# Upgrades installations of the last release in the middle of their runs: one with `submit` and `sink`, and one with a coordinator.
release=c9f0b18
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
pull() {
  tar -C "$work/current" -c --exclude={settings.toml,builtin-llm,definitions.json,urls.env} . | tar -x -C ..
  rm compose.standing.yaml
}
has_new_workers() { [ "$(docker exec "$(running worker-llm)" worker-llm --version)" = "$("$work/current/dist/worker-llm" --version)" ]; }

has_only_current_containers() {
  has_new_workers || fail "the workers are those of $release"
  [[ -z $(containers_of_project | grep -E 'submit|sink') && -n $(running coordinator) ]] || fail "the containers are $(containers_of_project)"
}
released_compose() { COMPOSE=${RELEASED_COMPOSE:-$COMPOSE} compose "$@"; }

step "$release with submit and a sink"
install_release old-fleet
sed -i '/^COMPOSE_FILE=/d' .env
set_in_env IN_FLIGHT=40
# This fleet begins all functions at once. Those that the model holds back must leave room for the first ones.
sed -i 's/^concurrency.*/concurrency = 256/' settings.toml
start_model inf
released_compose up -d --build
soon has_shard demo
remember_shard demo
[ -n "$(running sink)" ] || fail "$release has started no sink"

step "after the upgrade, a coordinator finishes its run"
# The broker of an even older installation does not let worker-exec read the plans.
sed -i 's/(inputs|settings)/inputs/' rabbitmq/definitions.json
quietly docker exec -u rabbitmq "$(running rabbitmq)" rabbitmqctl set_permissions worker-exec '^$' '\.worker-exec$' '\.inputs$'
# On SIGTERM, worker-llm would wait for the answers that the model holds back.
docker kill "$(running worker-llm)" >/dev/null
pull
quietly ./init --upgrade
if grep -E '^(IN_FLIGHT|SAME_SETTINGS|SINK_)' .env; then fail "init has left these settings"; fi
compose up -d --build --force-recreate --remove-orphans
has_only_current_containers
docker exec -u rabbitmq "$(running rabbitmq)" rabbitmqctl -q list_user_permissions worker-exec | grep -qF '\.(inputs|settings)$'
finishes demo
is_complete() { compose run --rm case2code status && grep -q complete "$work/said"; }
soon is_complete

step "its next run derives functions"
printf 'derive = 1\nmax_functions = 24\n' >>settings.toml
set_in_env RUN=derived
compose up -d
soon test -e ../output/derived/run.json
python3 "$root/deploy/tests/derived.py" ../output/derived
remove_project

step "$release with make fleet, and a Compose file of the user"
install_release standing
echo 'services: {coordinator: {labels: {owner: user}}}' >own.yaml
set_in_env "$(grep ^COMPOSE_FILE= .env):own.yaml"
start_model
# The script follows the run, and the fleet goes on without it.
begin_fleet() {
  : >"$work/followed"
  RUN=demo ./fleet >"$work/followed" 2>&1 &
  soon grep -q 'samples written' "$work/followed"
  kill $!
}
COMPOSE=${RELEASED_COMPOSE:-$COMPOSE} begin_fleet
soon has_shard demo
remember_shard demo

step "after the upgrade, make fleet continues it with its own images, and Compose with new ones"
pull
begin_fleet
grep -q 'Using the images with which this run began' "$work/followed"
if has_new_workers; then fail "the run has not kept its images"; fi
compose up -d --build --remove-orphans
has_only_current_containers
[ "$(docker inspect "$(running coordinator)" --format '{{.Config.Labels.owner}}')" = user ] || fail "the user's file is not read"
finishes demo
