# Runs the README's test command on a clean Debian. The other tiers (.ci/run) need network
# namespaces and mounts, which this container does not allow.
name: test
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  core:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    container:
      image: debian:12
      options: --init # reaps the nodes that tests kill
    steps:
      - uses: actions/checkout@v5
      - run: ./scripts/test
