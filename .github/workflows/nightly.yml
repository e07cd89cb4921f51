name: Nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  release-tests:
    uses: ./.github/workflows/release-tests.yml

  # Fails if a package, or one of its dependencies, has a known vulnerability. No other build checks that.
  audit:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - run: dotnet restore KvStore.sln -p:NuGetAudit=true -p:NuGetAuditMode=all

  # The solution does not build this example, because that needs the Aspire CLI.
  aspire:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - run: dotnet tool install --global Aspire.Cli
      - run: dotnet build examples/Bank.AppHost -c Release

  projects:
    runs-on: ubuntu-24.04
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v5
      - id: list
        working-directory: tests
        run: echo "names=$(jq -cn '$ARGS.positional' --args -- *.Tests)" >> "$GITHUB_OUTPUT"

  # A job is limited to six hours, so each project has its own.
  long:
    needs: projects
    strategy:
      fail-fast: false
      matrix:
        project: ${{ fromJSON(needs.projects.outputs.names) }}
    uses: ./.github/workflows/suite.yml
    with:
      arguments: --long ${{ matrix.project }}
