# A part of deploy/fleet: builds or pulls the images of a new run, and finds them again when the run continues.

PROGRAMS='coordinator worker-llm worker-exec'

# image_ids TAG: prints the ids of the three images, or fails.
image_ids() {
  local program
  for program in $PROGRAMS; do
    docker image inspect --format '{{.Id}}' "$IMAGES/$program:$1" 2>/dev/null || return
  done
}

has_images() { image_ids "$1" >/dev/null; }

# tag_images PREFIX TAG NEW_TAG
tag_images() {
  local program
  for program in $PROGRAMS; do
    docker tag "$1/$program:$2" "$IMAGES/$program:$3"
  done
}

checksum() { cksum | cut -d ' ' -f 1; }

build_images() {
  local service
  echo "Building the images. The first build compiles the programs, which takes about 30 CPU minutes. To watch: tail -f deploy/build.log"
  : >build.log
  export BUILDX_NO_DEFAULT_ATTESTATIONS=1 # they would give an unchanged image a new id
  # One after another: without BuildKit, builds that run at the same time would each compile everything.
  for service in coordinator worker-llm sandbox; do
    "${compose[@]}" build $service >>build.log 2>&1 || { tail -n 20 build.log >&2; fail "the build has failed"; }
  done
}

pull_images() {
  local program
  [ -z "$(setting PACKAGES)" ] || echo "PACKAGES is not installed into ready images. They must have these packages already."
  echo "Pulling the images $IMAGES/*:$TAG."
  for program in $PROGRAMS; do
    if docker pull --quiet "$IMAGES/$program:$TAG" >/dev/null; then continue; fi
    has_images "$TAG" || fail "cannot pull $IMAGES/$program:$TAG; check IMAGE_REGISTRY and TAG"
    echo "Using the copies on this machine."
    return
  done
}

# Sets IMAGES and TAG. Each run has a tag of its own, so that a later build changes nothing for it.
choose_images() {
  local registry run_tag
  registry=$(setting IMAGE_REGISTRY)
  IMAGES=$(setting IMAGES case2code)
  TAG=$(setting TAG 0.12.0)
  export IMAGES TAG
  run_tag=run-${RUN:0:60}-$(echo "$out $TAG $(setting PACKAGES)" | checksum)
  if [ -d "$out" ] && has_images "$run_tag"; then
    echo "Using the images with which this run began."
  elif [ -n "$registry" ]; then
    (IMAGES=${registry%/} pull_images)
    tag_images "${registry%/}" "$TAG" "$run_tag"
  else
    build_images
    tag_images "$IMAGES" "$TAG" "$run_tag"
  fi
  # The same images have the same name in every run. Otherwise, Compose would replace the workers.
  TAG=build-$(image_ids "$run_tag" | checksum)
  tag_images "$IMAGES" "$run_tag" "$TAG"
}
