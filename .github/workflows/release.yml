# Pushing a version tag publishes the npm packages, the Python client and the site. A manual run is a dry run: it builds
# and tries everything, and publishes nothing. docs/internals/releasing.md lists the owner's one-time settings.
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

env:
  REPOSITORY: ${{ github.server_url }}/${{ github.repository }}

jobs:
  test:
    uses: ./.github/workflows/test.yml

  packages:
    name: Build and try the packages on ${{ matrix.arch }}
    strategy:
      matrix:
        include:
          - { arch: x64, runner: ubuntu-24.04, files: "release/*" }
          - { arch: arm64, runner: ubuntu-24.04-arm, files: "release/echomq-trafikey-*" }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 40
    container:
      # The native module needs this image's glibc or a later one. Debian 12 has 2.36, which the docs promise.
      image: node:26-bookworm
      options: --init
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - name: Build Valkey for the trial, because Debian 12 has none outside its closed backports
        run: |
          git clone --quiet --depth 1 --branch 8.0.1 https://github.com/valkey-io/valkey "$RUNNER_TEMP/valkey"
          make -C "$RUNNER_TEMP/valkey" -j"$(nproc)" MALLOC=libc install
      - run: npm run release -- --repository "$REPOSITORY" ${TAG:+--tag "$TAG"}
        env:
          TAG: ${{ github.event_name == 'push' && github.ref_name || '' }}
      - uses: actions/upload-artifact@v7
        with:
          name: packages-${{ matrix.arch }}
          path: ${{ matrix.files }}
          if-no-files-found: error

  site:
    name: Build the site
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: read
      pages: read
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: "26"
      - id: pages
        uses: actions/configure-pages@v6
      - run: npm run docs:build -- --repository "$REPOSITORY" --base "$BASE/"
        env:
          BASE: ${{ steps.pages.outputs.base_path }}
      - uses: actions/upload-pages-artifact@v5
        with:
          path: tools/site/dist

  publish-npm:
    if: github.event_name == 'push'
    needs: [test, packages, site]
    runs-on: ubuntu-latest
    timeout-minutes: 15
    environment: release
    permissions:
      id-token: write
    steps:
      - uses: actions/setup-node@v5
        with:
          node-version: "26"
      - uses: actions/download-artifact@v8
        with:
          pattern: packages-*
          merge-multiple: true
      - name: Publish, as a trusted publisher, the packages that an earlier attempt has not
        run: |
          for file in ./*.tgz; do
            manifest=$(tar -xzOf "$file" package/package.json)
            name=$(jq -r .name <<<"$manifest")
            version=$(jq -r .version <<<"$manifest")
            if [ -n "$(npm view "$name@$version" version 2>/dev/null)" ]; then continue; fi
            if ! npm publish "$file" --provenance --access public; then
              echo "::error::Could not publish $name. For a new package, see 'The first release' in docs/internals/releasing.md."
              exit 1
            fi
          done

  publish-python:
    needs: publish-npm
    runs-on: ubuntu-latest
    timeout-minutes: 15
    environment: release
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: packages-x64
      - run: mkdir dist && mv ./*.whl ./*.tar.gz dist
      - uses: pypa/gh-action-pypi-publish@release/v1
        with:
          skip-existing: true

  publish-site:
    needs: publish-npm
    runs-on: ubuntu-latest
    timeout-minutes: 15
    environment: github-pages
    permissions:
      id-token: write
      pages: write
    steps:
      - uses: actions/deploy-pages@v5
