# One run of ./kv test, for the other workflows.
name: Suite

on:
  workflow_call:
    inputs:
      arguments:
        description: The arguments of ./kv test
        type: string
        default: ''

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    # The release tests use Debian's packages of Chromium, Sidekiq and the AWS CLI. An init process reaps the killed nodes.
    container:
      image: node:26-bookworm
      options: --init --shm-size 1g
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v5
        with:
          # The upgrade tests build the previous release.
          fetch-depth: 0
          persist-credentials: false
      - name: Trust the checkout, which the runner's user owns
        run: git config --global --add safe.directory '*'
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - if: inputs.arguments != ''
        uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: ./kv test ${{ inputs.arguments }}
        env:
          ARGUMENTS: ${{ inputs.arguments }}
        run: |
          read -ra arguments <<< "$ARGUMENTS"
          ./kv test "${arguments[@]}"
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-results${{ inputs.arguments }}
          path: artifacts/test-results
          overwrite: true
