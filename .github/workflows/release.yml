# Publishes what CI builds with scripts/package and scripts/image, once all of its jobs have passed.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  version:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
      - name: The tag is the version of the workspace
        run: |
          version=$(sed -n '/^\[workspace.package\]/,/^$/s/^version = "\(.*\)"/\1/p' Cargo.toml)
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::The tag is $GITHUB_REF_NAME, but Cargo.toml has version $version"
            exit 1
          fi

  ci:
    needs: version
    uses: ./.github/workflows/ci.yml
    with:
      full: true

  publish:
    needs: ci
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@d3f86a106a0bac45b974a628896c90dbdf5c8093 # v4.3.0
        with:
          merge-multiple: true
      # Set the repository variable CONTAINER_REGISTRY to the host name of GitHub's container registry.
      - name: Push the images, with one tag for both architectures
        if: vars.CONTAINER_REGISTRY != ''
        env:
          REGISTRY: ${{ vars.CONTAINER_REGISTRY }}
        run: |
          version=${GITHUB_REF_NAME#v}
          buildah login --username "$GITHUB_ACTOR" --password-stdin "$REGISTRY" <<<"$GH_TOKEN"
          for name in portcullis portcullis-web; do
            buildah manifest create "$name"
            buildah manifest add "$name" "oci-archive:$name-$version.oci.tar"
            buildah manifest add "$name" "oci-archive:$name-$version-arm64.oci.tar"
            buildah manifest push --all "$name" "docker://$REGISTRY/${GITHUB_REPOSITORY_OWNER,,}/$name:$version"
          done
      - name: Create the release with the Debian packages, the tarballs, the wheels and the images
        run: |
          files=(portcullis*.deb portcullis*.tar.zst portcullis*.whl portcullis*.oci.tar)
          sha256sum "${files[@]}" >SHA256SUMS
          version=${GITHUB_REF_NAME#v}
          notes=$GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/docs/CHANGELOG.md#${version//./}
          gh release create "$GITHUB_REF_NAME" --verify-tag --title "portcullis $version" \
            --notes "Read the [upgrade steps]($notes) before you install this version." "${files[@]}" SHA256SUMS
