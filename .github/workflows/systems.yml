# Runs the storage engine's tests, the installed tool and an embedded node on Windows and macOS.
name: Systems

on:
  workflow_call:

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  pack:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - run: ./kv pack
      - uses: actions/upload-artifact@v4
        with:
          name: packages-under-test
          path: artifacts/packages
          retention-days: 1

  test:
    needs: pack
    strategy:
      fail-fast: false
      matrix:
        system: [windows-2025, macos-15]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - uses: actions/download-artifact@v4
        with:
          name: packages-under-test
          path: ${{ runner.temp }}/packages
      - name: The storage engine
        run: dotnet test tests/KvStore.Storage.Tests -c Release --filter 'System!=Linux&Run!=Long&Run!=Planted'
      - name: The installed tool
        working-directory: ${{ runner.temp }}
        run: |
          dotnet nuget add source "$RUNNER_TEMP/packages" --name kvstore
          dotnet tool install KvStore.Tool --tool-path tools
          mkdir 'a cluster'
          cd 'a cluster'
          bash "$GITHUB_WORKSPACE/eng/check-tool" ../tools/kv*
      - name: An embedded node
        working-directory: ${{ runner.temp }}
        run: |
          awk '/^```/ { code = !code && /csharp/; next } code' < "$GITHUB_WORKSPACE/src/KvStore.Hosting/PACKAGE.md" > shop.cs
          dotnet run shop.cs | grep '^start 1'
          dotnet run shop.cs | grep '^start 2'
