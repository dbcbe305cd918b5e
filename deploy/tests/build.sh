# To be sourced in the repository's root, after install.sh.

# build_fleet FOLDER: copies what a fleet needs to this folder, and builds the images case2code/*:test there.
build_fleet() {
  install_missing strip=binutils python3=python3
  docker compose version >/dev/null 2>&1 || install_missing docker-compose=docker-compose
  if [ -z "${COMPOSE:-}" ]; then
    COMPOSE='docker compose'
    if command -v docker-compose >/dev/null; then COMPOSE=docker-compose; fi
  fi
  deploy/tests/images debian:trixie-slim python:3.13-slim-trixie rabbitmq:4.2.5-management
  cargo build --locked --workspace --bins --examples
  mkdir "$1/dist"
  local name
  for name in case2code worker-llm worker-exec; do strip -o "$1/dist/$name" "target/debug/$name"; done
  strip -o "$1/builtin-llm" target/debug/examples/builtin-llm
  cp -r deploy examples "$1"
  rm -f "$1/deploy/.env"
  if (cd "$1" && $COMPOSE -f deploy/compose.yaml config) >"$1/build" 2>&1 || ! grep -q 'run deploy/init' "$1/build"; then
    echo "compose does not ask for passwords" >&2
    return 1
  fi
  "$1/deploy/init"
  export BINARIES=prebuilt RUST_IMAGE=debian:trixie-slim TAG=test DOCKER_BUILDKIT=${DOCKER_BUILDKIT:-0}
  (cd "$1" && $COMPOSE -f deploy/compose.yaml build) >"$1/build" 2>&1 || { cat "$1/build" >&2; return 1; }
}
