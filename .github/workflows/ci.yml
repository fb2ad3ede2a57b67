# actionlint accepts this workflow, but it has never run on GitHub.
name: CI

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    name: ${{ matrix.name }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - name: suites
            command: .ci/run
          - name: optimised
            command: make test-release
          - name: newest etcd
            command: make setup && scripts/fetch-companions newest-etcd && make test
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    container:
      image: swift:6.3-bookworm
      # The tests make network and mount namespaces, and need a first process that reaps orphans. Their members keep
      # their data in /dev/shm.
      options: --privileged --init --shm-size 8g
    defaults:
      run:
        shell: bash
    steps:
      - name: Install what the scripts need to start
        run: |
          apt-get update -q
          apt-get install -y -q --no-install-recommends make curl bzip2 ca-certificates python3 procps dpkg-dev
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - name: Compare the tag with the version
        if: github.ref_type == 'tag'
        run: grep -F "\"${GITHUB_REF_NAME#v}\"" Sources/Base/Build/Version.swift
      - run: ${{ matrix.command }}
      - if: github.ref_type == 'tag' && matrix.name == 'optimised'
        run: make dist DIST="$RUNNER_TEMP/dist" && mv "$RUNNER_TEMP/dist" dist
      - if: github.ref_type == 'tag' && matrix.name == 'optimised'
        uses: actions/upload-artifact@v4
        with:
          name: dist
          path: dist
          if-no-files-found: error

  # Only this job may write, and it runs no code of the project. A person publishes the draft.
  release:
    if: github.ref_type == 'tag'
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: dist
          path: dist
      - run: gh release create "$GITHUB_REF_NAME" dist/* --repo "$GITHUB_REPOSITORY" --draft --verify-tag --generate-notes
        env:
          GH_TOKEN: ${{ github.token }}
