# A tag v<version> publishes that version: the image and the chart on ghcr.io, all files on a GitHub release.
name: release
on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/test.yml

  full:
    uses: ./.github/workflows/full.yml

  packages:
    needs: [test, full]
    runs-on: ubuntu-24.04
    # The packages are for Debian 12, so they are built there.
    container: debian:12
    env:
      SSE_MAINTAINER: ${{ github.repository_owner }} <${{ github.repository_owner }}@users.noreply.github.com>
    steps:
      - name: Install git
        run: apt-get update -qq && apt-get install -y -qq --no-install-recommends ca-certificates git
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - name: Compare the tag with the version in CMakeLists.txt
        run: grep "^project(sse-cluster VERSION ${GITHUB_REF_NAME#v} " CMakeLists.txt
      - name: Build packages and tarball
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          scripts/release
      - uses: actions/upload-artifact@v7
        with:
          name: dist
          path: build/dist
          if-no-files-found: error

  publish:
    needs: packages
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: build/dist
      - name: Build and push image and chart
        run: |
          image=ghcr.io/${GITHUB_REPOSITORY,,}
          echo "$GH_TOKEN" | docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
          scripts/release --push "$image"
          helm=$(scripts/find-helm)
          echo "$GH_TOKEN" | "$helm" registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
          "$helm" push build/dist/sse-cluster-[0-9]*.tgz "oci://$image/charts"
      - name: Publish the release
        run: gh release create "$GITHUB_REF_NAME" build/dist/* --verify-tag --generate-notes
