# To be sourced in the repository's root, after install.sh.
# With CASE2CODE_BIN=DIR, cargo builds nothing. DIR must then have case2code, worker-llm, worker-exec and builtin-llm, each
# directly or in DIR/examples.

# A relative path starts in the folder from which the test was called.
if [[ -n ${CASE2CODE_BIN:-} && $CASE2CODE_BIN != /* ]]; then CASE2CODE_BIN=${OLDPWD:-$PWD}/$CASE2CODE_BIN; fi

# program NAME: prints the path of a program that is built.
program() {
  local folder=${CASE2CODE_BIN:-target/debug} path
  for path in "$folder/$1" "$folder/examples/$1"; do
    if [[ -f $path && -x $path ]]; then echo "$path"; return; fi
  done
  echo "tests: the program $1 is neither in $folder nor in $folder/examples" >&2
  return 1
}

# Gets the base images. Unless COMPOSE names a program already, sets it to Docker's plugin, or else to conda-forge's build.
prepare_builds() {
  install_missing strip=binutils python3=python3
  if [ -z "${COMPOSE:-}" ] && docker compose version >/dev/null 2>&1; then
    COMPOSE='docker compose'
  elif [ -z "${COMPOSE:-}" ]; then
    [ -d target/compose ] || micromamba create -q -y -p "$PWD/target/compose" -c conda-forge docker-compose=2
    COMPOSE=$PWD/target/compose/bin/docker-compose
  fi
  deploy/tests/images debian:trixie-slim python:3.13-slim-trixie rabbitmq:4.3.6-management
  if [ -z "${CASE2CODE_BIN:-}" ]; then cargo build --locked --workspace --bins --examples; fi
  export BINARIES=prebuilt RUST_IMAGE=debian:trixie-slim DOCKER_BUILDKIT=${DOCKER_BUILDKIT:-0}
}

# copy_fleet FOLDER: makes a new installation with prebuilt programs, and puts builtin-llm beside it.
copy_fleet() {
  mkdir "$1/dist"
  local name path
  for name in case2code worker-llm worker-exec builtin-llm; do
    path=$(program $name)
    strip -o "$1/dist/$name" "$path"
  done
  mv "$1/dist/builtin-llm" "$1"
  cp -r .dockerignore Makefile deploy examples "$1"
  rm -f "$1"/deploy/{.env,compose.override.y*ml}
}

# build_fleet FOLDER: the same, and builds the images case2code/*:test there.
build_fleet() {
  prepare_builds
  copy_fleet "$1"
  if (cd "$1" && $COMPOSE -f deploy/compose.yaml config) >"$1/build" 2>&1 || ! grep -q 'run deploy/init' "$1/build"; then
    echo "compose does not ask for passwords" >&2
    return 1
  fi
  "$1/deploy/init"
  export TAG=test
  (cd "$1" && $COMPOSE -f deploy/compose.yaml build) >"$1/build" 2>&1 || { cat "$1/build" >&2; return 1; }
}
