# A part of deploy/fleet: finds out what the container engine is, before anything is built.

NO_PODMAN="Podman cannot run this fleet, because it refuses the limit on a sandbox's files (nr_inodes).
Install Docker Engine, which may be rootless. \`make demo\` and \`case2code run\` need no engine."
GET_COMPOSE="Its package is docker-compose-v2 on Ubuntu, docker-compose on Debian 13 and Fedora,
and docker-compose-plugin in Docker's own repositories."

# engine_fact NAME: prints a field of `docker info` as JSON, or nothing if the engine lacks it.
engine_fact() { docker info --format "{{json .$1}}" 2>/dev/null || true; }

# Podman may stand in for the command `docker`, or only for its socket.
is_podman() {
  [[ $(engine_fact Host.BuildahVersion) == \"* ]] ||
    [[ $(docker version --format '{{json .Server.Components}}' 2>/dev/null) == *'"Podman Engine"'* ]]
}

find_compose() {
  if ! command -v docker >/dev/null; then
    if command -v podman >/dev/null; then fail "$NO_PODMAN"; fi
    fail "this needs Docker with Compose; \`make demo\` does not"
  fi
  docker info >/dev/null 2>&1 ||
    fail "Docker does not answer. Start it, add yourself to the group \`docker\`, or name a rootless engine in DOCKER_HOST."
  if is_podman; then fail "$NO_PODMAN"; fi
  if [ -n "${COMPOSE:-}" ]; then
    read -ra compose <<<"$COMPOSE"
  elif docker compose version >/dev/null 2>&1; then
    compose=(docker compose)
  elif docker-compose version >/dev/null 2>&1; then
    compose=(docker-compose)
  else
    fail "this needs Docker Compose 2 or newer. $GET_COMPOSE"
  fi
  local version
  version=$("${compose[@]}" version --short 2>/dev/null) || fail "COMPOSE=${compose[*]} does not run"
  if [[ ${version#v} == 1.* ]]; then
    fail "this needs Docker Compose 2 or newer, because $version dies on Docker 26 or newer when it replaces a container.
$GET_COMPOSE"
  fi
}

refuse_unfit_engine() {
  if [[ $(engine_fact DockerRootDir) == '"/var/snap/'* ]]; then
    fail "Docker from the snap cannot start containers with no-new-privileges, which the sandboxes need.
Replace it with the packages docker.io and docker-compose-v2."
  fi
  if [ "$(engine_fact OSType)" = '"windows"' ]; then
    fail "Docker is set to Windows containers; switch it to Linux containers"
  fi
  if [[ ${DOCKER_HOST:-$(docker context inspect --format '{{.Endpoints.docker.Host}}' 2>/dev/null)} == ssh://* ]]; then
    fail "the engine is on a remote machine, so it cannot mount the files of this one; run \`make fleet\` there"
  fi
}

# Prints an IPv4 address of this machine other than its loopback address, if it has one.
host_address() {
  { ip -o -4 address show scope global || hostname -I; } 2>/dev/null | grep -oE '([0-9]+\.){3}[0-9]+' | head -n 1 || true
}

# Sets the variables of compose.yaml that depend on the engine.
adapt_to_engine() {
  case $(engine_fact SecurityOptions) in
    *name=rootless*)
      echo "Docker is rootless."
      # User 0 of a container is the user who runs the engine. The gateway leads to the engine's network, not to the host.
      HOST_ADDRESS=$(setting HOST_ADDRESS "$(host_address)")
      export OUTPUT_USER=0:0 HOST_ADDRESS
      ;;
    *name=userns*) export OUTPUT_USERNS=host ;;
  esac
  # Docker refuses a CPU limit that it cannot enforce, or that exceeds its cores.
  if [ "$(engine_fact CPUCfsQuota)" = false ]; then
    export CPUS=0 BROKER_CPUS=0 EXEC_CPUS=0
  elif [ "$(engine_fact NCPU)" = 1 ]; then
    export BROKER_CPUS=1.0
  fi
  if [ "$(engine_fact MemoryLimit)" = false ]; then
    echo "This engine cannot limit the memory of containers. Each program still has its own limits."
  fi
  if [ "$(engine_fact OperatingSystem)" = '"Docker Desktop"' ]; then
    echo "Docker Desktop is untested."
  fi
}

# Starts one container with the user, limits and mounts of the fleet. This also finds faults that no field shows.
try_engine() {
  local code=0 said user
  local checks='[ -f /etc/case2code/settings.toml ] || exit 70; [ ! -e "$0" -o -r "$0" ] && [ -x /input ] || exit 71; [ -w /data ] || exit 72'
  echo "Trying the engine."
  user=$(setting OUTPUT_USER 10001:10001)
  said=$("${compose[@]}" run --rm -T check "$checks" "$(setting INPUT /input)" 2>&1 </dev/null) || code=$?
  case $code in
    0) ;;
    70) fail "the engine does not see the file $(setting SETTINGS ./settings.toml) in $PWD.
If that exists, the engine has other files than this shell, as outside a dev container. Run \`make fleet\` on its host." ;;
    71) fail "the containers' user $user cannot read the corpus; allow it with: chmod -R a+rX '$(setting INPUT_DIR ../examples)'" ;;
    72) fail "the containers' user $user cannot write to ${out%/*}; change its owner, or OUTPUT_USER in deploy/.env" ;;
    *)
      tail -n 15 <<<"$said" >&2
      fail "a first container has not started, for the reason above. The fleet needs Docker 20.10 or newer."
      ;;
  esac
}
