name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  linux:
    # The short form for each change, and every check each night or on request.
    name: Checks on Linux
    runs-on: ubuntu-24.04
    # Root in a container may capture on its own loopback, which the live tests need. Debian's Chromium is no snap.
    container:
      image: node:20-bookworm
      options: --init
    timeout-minutes: ${{ (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') && 90 || 30 }}
    steps:
      - uses: actions/checkout@v5
        with:
          # The newcomer's walk installs from this repository by git.
          fetch-depth: 0
          persist-credentials: false
      - run: git config --global --add safe.directory '*'
      - run: .ci/run
        if: github.event_name == 'push' || github.event_name == 'pull_request'
      - run: .ci/run all
        if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'

  main-job:
    name: Build and dissect on ${{ matrix.os }}
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 15
    defaults:
      run:
        shell: bash
    env:
      CAPTURE: captures/kafka2.8-franz-v4.pcap
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
          cache: npm
      - run: npm ci
      - name: The README's first command
        run: npx kafka-dissect captures/incident-max-message-bytes.pcap.gz
      - name: A file gives the golden output
        run: npx kafka-dissect --format ndjson --events --quiet "$CAPTURE" | cmp - "test/golden/$CAPTURE.ndjson"
      - name: A pipe gives all eight exchanges
        run: test "$(gzip < "$CAPTURE" | node bin/kafka-dissect.js --strict - | grep -c '"status":"complete"')" -eq 8
      - name: A pipe is read without -
        run: test "$(gzip < "$CAPTURE" | node bin/kafka-dissect.js --strict | grep -c '"status":"complete"')" -eq 8
      - name: A pipe of cmd.exe is read without -
        if: runner.os == 'Windows'
        shell: cmd
        run: type captures\kafka2.8-franz-v4.pcap | node bin\kafka-dissect.js --strict
      - name: Long output goes through the pager
        # A runner has no terminal, so Node is told that stdout is one. The pager numbers the lines.
        env:
          PAGER: cat -n
        run: |
          echo 'process.stdout.isTTY = true;' > terminal.cjs
          node --require ./terminal.cjs bin/kafka-dissect.js --format tree --no-color "$CAPTURE" > paged.txt
          test "$(grep -cE '^ *[0-9]+[[:space:]]' paged.txt)" -eq "$(wc -l < paged.txt)"
          test "$(wc -l < paged.txt)" -gt 24
