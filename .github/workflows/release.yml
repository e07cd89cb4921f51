# Publishes the packages and the container image of a tag such as v0.4.0. See "Releases" in CONTRIBUTING.md.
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

  publish:
    needs: [test, release-tests]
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
          dotnet-version: 10.0.x
      - name: Build the image and the packages
        run: |
          docker build -f docker/Dockerfile -t kvstore .
          docker run --rm --entrypoint kv kvstore --version
          ./kv pack
      - name: Push the packages
        env:
          NUGET_API_KEY: ${{ secrets.NUGET_API_KEY }}
        run: |
          push() { dotnet nuget push "$1" --source nuget.org --api-key "$NUGET_API_KEY" --skip-duplicate; }
          # The tool cannot be installed before its packages for each runtime exist, so it goes last.
          tool=artifacts/packages/KvStore.Tool.${GITHUB_REF_NAME#v}.nupkg
          for package in artifacts/packages/*.nupkg; do [[ $package == "$tool" ]] || push "$package"; done
          push "$tool"
      - name: Push the image
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          image=ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}
          docker tag kvstore "$image"
          docker push "$image"
      - name: Create the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          eng/release-notes "${GITHUB_REF_NAME#v}" > artifacts/notes.md
          gh release create "$GITHUB_REF_NAME" --verify-tag --notes-file artifacts/notes.md artifacts/packages/*.nupkg
