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

  # This part needs the runner's Docker engine, so it does not run in a container like the others.
  containers:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
        with:
          # The upgrade test builds the image of the previous release.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - uses: azure/setup-helm@v4
        with:
          version: v4.2.0
      - uses: helm/kind-action@v1
        with:
          cluster_name: kvstore
          config: tests/KvStore.Containers.Tests/kind.yaml
      - run: sudo apt-get update && sudo apt-get install --yes --no-install-recommends redis-tools
      - name: Run the tests
        env:
          KV_TEST_DOCKER_HOST: unix:///var/run/docker.sock
          KV_TEST_KUBE_CONTEXT: kind-kvstore
          KV_TEST_LOAD_IMAGE: kind load docker-image --name kvstore
        run: |
          export KV_TEST_KUBECONFIG=$HOME/.kube/config
          ./kv test --release containers
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-results-containers
          path: artifacts/test-results
          overwrite: true
