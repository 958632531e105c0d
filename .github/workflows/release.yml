# Tests a tag, and then publishes what `make release` builds.
name: release
on:
  push:
    tags: ['v*']
permissions:
  contents: read
jobs:
  test:
    uses: ./.github/workflows/ci.yml

  release:
    needs: test
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
      REGISTRY: ghcr.io/${{ github.repository_owner }}
    steps:
      - uses: actions/checkout@v4
        with: {fetch-depth: 0}
      - uses: actions/setup-go@v5
        with: {go-version: 1.26.x, check-latest: true}
      - run: make release
      - name: Publish the images, the Helm chart and the release
        run: |
          echo "$GH_TOKEN" | skopeo login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
          for image in dist/images/*; do
            skopeo copy --all "oci:$image" "docker://$REGISTRY/$(basename "$image"):${GITHUB_REF_NAME#v}"
          done
          echo "$GH_TOKEN" | helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
          helm push dist/etcdops-*.tgz "oci://$REGISTRY/charts"
          find dist -maxdepth 1 -type f ! -name release-notes.md -print0 |
            xargs -0 gh release create "$GITHUB_REF_NAME" --verify-tag --notes-file dist/release-notes.md
