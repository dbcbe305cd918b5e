# Publishes a release: the wheels to PyPI and to the release's page, the images to the repository's container registry,
# and the manual to GitHub Pages. The source of Pages must be GitHub Actions, and the environment `github-pages` must allow tags `v*`.
# PyPI must name this workflow and the environment `pypi` as a trusted publisher. The variable REGISTRY names the registry's
# host, which must accept the workflow's token.
name: release
on:
  release:
    types: [published]
permissions:
  contents: read
jobs:
  tests:
    uses: ./.github/workflows/ci.yml

  wheel:
    strategy:
      matrix:
        include:
          - { runner: ubuntu-24.04, target: x86_64 }
          - { runner: ubuntu-24.04-arm, target: aarch64 }
    runs-on: ${{ matrix.runner }}
    steps:
      - uses: actions/checkout@v4
      - run: python3 .ci/pypi_links.py README.md "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" "$GITHUB_REF_NAME"
      - uses: PyO3/maturin-action@v1
        with:
          target: ${{ matrix.target }}
          manylinux: "2_28"
          before-script-linux: dnf install -y --enablerepo=powertools glibc-static # sandbox-init is linked statically
          args: --release --locked --out dist
      - name: Install the wheel in a clean environment, and use it
        run: tests/package/wheel dist/*.whl "${GITHUB_REF_NAME#v}"
      - uses: actions/upload-artifact@v4
        with:
          name: wheel-${{ matrix.target }}
          path: dist/*.whl

  publish-wheels:
    needs: [tests, wheel]
    runs-on: ubuntu-24.04
    environment: pypi
    permissions:
      contents: write
      id-token: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          pattern: wheel-*
          merge-multiple: true
          path: dist
      - run: gh release upload --clobber --repo "$GITHUB_REPOSITORY" "$GITHUB_REF_NAME" dist/*.whl
        env:
          GH_TOKEN: ${{ github.token }}
      - uses: pypa/gh-action-pypi-publish@release/v1

  publish-manual:
    needs: tests
    runs-on: ubuntu-24.04
    environment:
      name: github-pages
      url: ${{ steps.deploy.outputs.page_url }}
    permissions:
      contents: read
      pages: write
      id-token: write
    steps:
      - uses: actions/checkout@v4
      - run: FILES_URL="$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME" make book
      - uses: actions/upload-pages-artifact@v3
        with:
          path: target/book
      - uses: actions/deploy-pages@v4
        id: deploy

  images:
    needs: [tests, wheel]
    strategy:
      matrix:
        include:
          - { runner: ubuntu-24.04, architecture: amd64 }
          - { runner: ubuntu-24.04-arm, architecture: arm64 }
    runs-on: ${{ matrix.runner }}
    permissions:
      contents: read
      packages: write
    env:
      REGISTRY: ${{ vars.REGISTRY }}
    steps:
      - uses: actions/checkout@v4
      - run: docker login "${REGISTRY:?set the variable REGISTRY}" --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
        env:
          TOKEN: ${{ github.token }}
      - run: |
          for target in coordinator worker-llm worker-exec; do
            image="$REGISTRY/${GITHUB_REPOSITORY,,}/$target:${GITHUB_REF_NAME#v}-${{ matrix.architecture }}"
            docker build --file deploy/Dockerfile --target "$target" --tag "$image" .
            docker run --rm "$image" --version
            docker push "$image"
          done

  # Gives the images of both architectures one name.
  publish-images:
    needs: images
    runs-on: ubuntu-24.04
    permissions:
      contents: read
      packages: write
    env:
      REGISTRY: ${{ vars.REGISTRY }}
    steps:
      - run: docker login "${REGISTRY:?set the variable REGISTRY}" --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
        env:
          TOKEN: ${{ github.token }}
      - run: |
          for target in coordinator worker-llm worker-exec; do
            image="$REGISTRY/${GITHUB_REPOSITORY,,}/$target:${GITHUB_REF_NAME#v}"
            docker buildx imagetools create --tag "$image" "$image-amd64" "$image-arm64"
          done
