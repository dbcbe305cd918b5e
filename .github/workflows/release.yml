# Builds the Python package for each release, and attaches the wheels to it.
name: release
on:
  release:
    types: [published]
permissions:
  contents: write
jobs:
  wheel:
    strategy:
      matrix:
        include:
          - { runner: ubuntu-24.04, target: x86_64 }
          - { runner: ubuntu-24.04-arm, target: aarch64 }
    runs-on: ${{ matrix.runner }}
    steps:
      - uses: actions/checkout@v4
      - uses: PyO3/maturin-action@v1
        with:
          target: ${{ matrix.target }}
          manylinux: "2_28"
          before-script-linux: dnf install -y --enablerepo=powertools glibc-static # sandbox-init is linked statically
          args: --release --locked --out dist
      - run: gh release upload "$GITHUB_REF_NAME" dist/*.whl
        env:
          GH_TOKEN: ${{ github.token }}
