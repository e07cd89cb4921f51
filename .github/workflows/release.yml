# Publishes the packages, the server archives, the container images and the Helm chart of a tag such as v0.4.0.
# See "Releases" in CONTRIBUTING.md.
name: Release

on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+']

permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
      - run: eng/release-notes "${GITHUB_REF_NAME#v}"

  test:
    needs: check
    uses: ./.github/workflows/suite.yml

  release-tests:
    needs: check
    uses: ./.github/workflows/release-tests.yml

  # Each image is built and started on a machine of its own architecture.
  image:
    needs: [test, release-tests]
    strategy:
      matrix:
        include:
          - { architecture: amd64, runner: ubuntu-24.04 }
          - { architecture: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    environment: release
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Build the image
        run: |
          docker build -f docker/Dockerfile -t kvstore \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" \
            --label "org.opencontainers.image.revision=$GITHUB_SHA" \
            --label "org.opencontainers.image.created=$(date --utc +%FT%TZ)" .
      - name: Start a cluster from it
        working-directory: docker
        env:
          KV_PASSWORD: only for this check
        run: |
          docker compose up --no-build --wait
          docker compose exec n1 kv put fruit apple
          docker compose down --volumes
      - name: Push the image
        env:
          GH_TOKEN: ${{ github.token }}
          ARCHITECTURE: ${{ matrix.architecture }}
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          image=ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}-$ARCHITECTURE
          docker tag kvstore "$image"
          docker push "$image"

  # Each archive is built on its own architecture, so that it can be run before it is published.
  archives:
    needs: check
    strategy:
      matrix:
        include:
          - { runtime: linux-x64, runner: ubuntu-24.04 }
          - { runtime: linux-arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - run: eng/archive ${{ matrix.runtime }}
      - name: Run the unpacked archive
        working-directory: ${{ runner.temp }}
        run: |
          mkdir unpacked cluster
          tar -xzf "$GITHUB_WORKSPACE"/artifacts/archives/*.tar.gz -C unpacked --strip-components 1
          cd cluster
          "$GITHUB_WORKSPACE/eng/check-tool" ../unpacked/kv
      - uses: actions/upload-artifact@v4
        with:
          name: archive-${{ matrix.runtime }}
          path: artifacts/archives
          retention-days: 7

  publish:
    needs: [image, archives]
    runs-on: ubuntu-24.04
    environment: release
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - uses: azure/setup-helm@v4
        with:
          version: v4.2.0
      - name: Build the packages
        run: ./kv pack
      - uses: actions/download-artifact@v4
        with:
          pattern: archive-*
          merge-multiple: true
          path: artifacts/archives
      - name: Push the packages
        env:
          NUGET_API_KEY: ${{ secrets.NUGET_API_KEY }}
        run: |
          push() { dotnet nuget push "$1" --source nuget.org --api-key "$NUGET_API_KEY" --skip-duplicate; }
          # The tool cannot be installed before its packages for each runtime exist, so it goes last.
          tool=artifacts/packages/KvStore.Tool.${GITHUB_REF_NAME#v}.nupkg
          for package in artifacts/packages/*.nupkg; do [[ $package == "$tool" ]] || push "$package"; done
          push "$tool"
      - name: Push the image for both architectures, and the chart
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          repository=ghcr.io/${GITHUB_REPOSITORY,,} version=${GITHUB_REF_NAME#v}
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          docker buildx imagetools create --tag "$repository:$version" "$repository:$version-"{amd64,arm64}
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          helm push "$(eng/package-chart "$repository")" "oci://$repository/charts"
          printf '\nThe image is %s, and the Helm chart is %s.\n' \
            "$repository:$version" "oci://$repository/charts/kvstore:$version" > artifacts/addresses.md
      - name: Create the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          eng/release-notes "${GITHUB_REF_NAME#v}" > artifacts/notes.md
          cat artifacts/addresses.md >> artifacts/notes.md
          gh release create "$GITHUB_REF_NAME" --verify-tag --notes-file artifacts/notes.md artifacts/packages/*.nupkg artifacts/archives/*
