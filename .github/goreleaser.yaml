# The release of the program: see CONTRIBUTING.md.
version: 2
project_name: flinkmm2

env:
  # Docker's legacy builder cannot copy between stages of different architectures.
  - DOCKER_BUILDKIT=1

before:
  hooks:
    - .ci/release-files.sh v{{ .Version }} {{ .CommitDate }}

builds:
  - &program
    id: flinkmm2
    main: ./cmd/flinkmm2
    binary: flinkmm2
    # .ci/release-check.sh replaces this line by the host's target.
    targets: [linux_amd64, linux_arm64, darwin_amd64, darwin_arm64, windows_amd64, windows_arm64]
    # As in the container tests, so that both use the same entries of the build cache.
    env: [CGO_ENABLED=0]
    flags: [-trimpath]
    ldflags:
      - -s -w -X main.releaseVersion=v{{ .Version }} -X main.releaseRevision={{ .FullCommit }} -X main.releaseCommitted={{ .CommitDate }}
    mod_timestamp: "{{ .CommitTimestamp }}"
  # The same program under its earlier name, which the image keeps as well.
  - <<: *program
    id: runbook
    main: ./examples/runbook
    binary: runbook

archives:
  - formats: [tar.gz]
    format_overrides:
      - {goos: windows, formats: [zip]}
    files:
      - LICENSE
      - README.md
      - CHANGELOG.md
      - {src: internal/config/migration.sample.yaml, strip_parent: true}
      - {src: .cache/release/THIRD_PARTY_LICENSES, strip_parent: true}
      - {src: .cache/release/completions/*, dst: completions}
      - {src: .cache/release/man1/*, dst: man/man1}

checksum:
  name_template: checksums.txt
  extra_files: &chart
    - glob: .cache/release/flinkmm2-{{ .Version }}.tgz

sboms:
  - artifacts: archive
    args: [$artifact, --output, spdx-json=$document]
    env: [SYFT_CHECK_FOR_APP_UPDATE=false]

dockers:
  - goarch: amd64
    ids: [runbook]
    dockerfile: docker/runbook/Dockerfile
    image_templates: ["ghcr.io/flinkmm2/runbook:{{ .Version }}-amd64"]
    build_flag_templates:
      - --platform=linux/amd64
      - --network=host
      - --build-arg=VERSION={{ .Version }}
      - --build-arg=REVISION={{ .FullCommit }}
      - --build-arg=CREATED={{ .CommitDate }}
  - goarch: arm64
    ids: [runbook]
    dockerfile: docker/runbook/Dockerfile
    image_templates: ["ghcr.io/flinkmm2/runbook:{{ .Version }}-arm64"]
    build_flag_templates:
      - --platform=linux/arm64
      - --network=host
      - --build-arg=VERSION={{ .Version }}
      - --build-arg=REVISION={{ .FullCommit }}
      - --build-arg=CREATED={{ .CommitDate }}

# There is no "latest": the steps of one migration should run the same version. The chart's default image has this tag.
docker_manifests:
  - name_template: ghcr.io/flinkmm2/runbook:{{ .Version }}
    image_templates:
      - ghcr.io/flinkmm2/runbook:{{ .Version }}-amd64
      - ghcr.io/flinkmm2/runbook:{{ .Version }}-arm64

changelog:
  disable: true

release:
  github: {owner: flinkmm2, name: flinkmm2}
  draft: true
  prerelease: auto
  extra_files: *chart
  header: See the [changelog](https://github.com/flinkmm2/flinkmm2/blob/{{ .Tag }}/CHANGELOG.md).
