# The parts of ./kv test --release, in parallel, for the other workflows.
name: Release tests

on:
  workflow_call:

permissions:
  contents: read

jobs:
  part:
    strategy:
      fail-fast: false
      matrix:
        part: [components, simulations, faults, operations, programs, upgrades, packages, planted-bugs]
    uses: ./.github/workflows/suite.yml
    with:
      arguments: --release ${{ matrix.part }}
