# Runs what takes too long for a pull request, and checks the dependencies for advisories and licences.
name: weekly
on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  long-tests:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v4
      - uses: dtolnay/rust-toolchain@1.100.1
      - uses: mamba-org/setup-micromamba@v2
      - name: Make room for images and models
        run: sudo rm -rf /usr/local/lib/android /usr/share/dotnet
      - name: Allow user namespaces, and let the tests read the checkout as another user
        run: |
          sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
          chmod a+x "$HOME"
      - run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" make test-all

  deny:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
      - uses: EmbarkStudios/cargo-deny-action@v2
        with:
          rust-version: "1.100.1"
