name: release

on:
  push: {tags: ["v[0-9]*"]}

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/test.yml
    with: {scope: all}

  govulncheck:
    uses: ./.github/workflows/govulncheck.yml

  release:
    needs: [test, govulncheck]
    runs-on: ubuntu-24.04
    timeout-minutes: 40
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with: {fetch-depth: 0, persist-credentials: false}
      # What is published comes from no cache that another run could have written.
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with: {go-version: 1.27.x, check-latest: true, cache: false}
      - uses: anchore/sbom-action/download-syft@e22c389904149dbc22b58101806040fa8d37a610 # v0.24.0
        with: {syft-version: v1.44.0}
      - uses: docker/login-action@c94ce9fb468520275223c153574b00df6fe4bcc9 # v3.7.0
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ secrets.GITHUB_TOKEN }}
      - uses: goreleaser/goreleaser-action@e435ccd777264be153ace6237001ef4d979d3a7a # v6.4.0
        with: {version: v2.11.2, args: release --clean --config .github/goreleaser.yaml}
        env:
          GITHUB_TOKEN: ${{ secrets.GITHUB_TOKEN }}
          GORELEASER_CURRENT_TAG: ${{ github.ref_name }}
          # An attestation turns an image into a list, which docker manifest does not join.
          BUILDX_NO_DEFAULT_ATTESTATIONS: "1"
      # The runner has Helm, which uses Docker's login.
      - run: helm push .cache/release/flinkmm2-*.tgz oci://ghcr.io/flinkmm2/charts
