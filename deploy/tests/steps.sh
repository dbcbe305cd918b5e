# To be sourced by tests that follow the manual. `root` must name the repository.

step() { echo "${0##*/}, after $SECONDS s: $*"; }

# soon COMMAND...: repeats it until it succeeds.
soon() {
  local deadline=$((SECONDS + 900))
  until "$@" >/dev/null 2>&1; do
    if ((SECONDS > deadline)); then echo "waited in vain for: $*" >&2; exit 1; fi
    sleep 2
  done
}

# documented PAGE HEADING N: prints the N-th block of code in this section of the manual.
documented() {
  sed -n "/^## $2/,/^## /p" "$root/docs/$1.md" | awk -v wanted="$3" '/^```/ {fence++; next} fence == 2 * wanted - 1'
}
