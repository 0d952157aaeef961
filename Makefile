# Tools and jars go to $FLINKMM2_CACHE, else ~/.cache/flinkmm2. For the releases of Java, see docs/testing.md.
FUZZTIME ?= 30s
FUZZPACKAGES ?=
TESTFLAGS ?=
BENCHFLAGS ?=
WORKERFLAGS ?=
VERSIONS ?= 3.9.2,4.3.1
CONNECT_VERSIONS ?= 3.5.1,3.6.2,3.7.2,3.8.1,3.9.2,4.0.2,4.1.2,4.3.1
CONNECT_TABLE ?= connectrest/connecttest/conformance.md
CONNECT_WORKER ?= 4.3.1
FLINK ?= 1.20.5
SCENARIOS ?= all
REGISTRY ?=
IMAGE ?= flinkmm2/runbook:dev
FAULTS ?= .
STATE ?= /flink
TOPICS ?= 300
RUNS ?= 20
LIVES ?= 1000
OUT ?=
SUITES ?=

# No target is a file, and some have the name of a directory.
.PHONY: $(shell sed -nE 's/^([a-z0-9-]+):.*/\1/p' $(MAKEFILE_LIST))

help: ## show this list
	@sed -nE 's/^([a-z0-9-]+):.*## (.*)/  make \1\t\2/p' $(MAKEFILE_LIST) | expand -t 26

test: ## the default tests, which need only Go
	go test $(TESTFLAGS) ./...

slow: ## the default and the slow tests
	go test -tags slow -timeout 30m $(TESTFLAGS) ./...

e2e: ## all tests of the product (Java, Maven, Chromium, promtool, Python, .ci/kubernetes-tools.sh)
	go test -tags slow,e2e -timeout 60m -p 1 $(TESTFLAGS) ./...

nightly: ## what CI runs, and every other test of make e2e and make containers; it installs what they need (Debian, root)
	bash .ci/run all

suites: ## every suite that a release must pass, or SUITES, on a clean checkout of HEAD; skips those that have passed (Debian, root)
	@.ci/suites.sh $(SUITES)

matrix: ## the tests of make e2e and make containers, also on Kafka 3.9 and on each line of Flink
	FLINKMM2_MATRIX=1 $(MAKE) e2e containers

race: ## the tests of make e2e, with the race detector
	go test -tags slow,e2e -timeout 60m -p 1 -race $(TESTFLAGS) ./...

containers: ## the module internal/testing/e2e: images, manifests and part of the fault matrix (Docker, Java, Maven, .ci/kubernetes-tools.sh, promtool, kubernetes-validate)
	go test -C internal/testing/e2e -timeout 30m -p 1 $(TESTFLAGS) ./...

kubernetes: ## the Helm chart as a service, and upgrades from the released chart, on a real cluster (root, containerd; see internal/testing/helmchart/doc.go)
	@.ci/kubernetes-tools.sh >/dev/null
	@go test -C internal/testing/helmchart -tags kubernetes -count=1 -v -timeout 0 -parallel 7 $(TESTFLAGS)

images: ## build the chart's two images, push them to REGISTRY, and print their values (Docker, curl; see docker/mm2/README.md)
	@docker/images.sh '$(REGISTRY)'

runbook-image: ## build only the image of the program as IMAGE (flinkmm2/runbook:dev), for GOARCH
	@dir=$$(mktemp -d) && trap 'rm -rf "$$dir"' EXIT && CGO_ENABLED=0 go build -C examples/runbook -trimpath -ldflags '-s -w' -o "$$dir/runbook" . && \
		docker build -q -t '$(IMAGE)' --build-arg BUILDER_PLATFORM=linux/$$(go env GOHOSTARCH) -f docker/runbook/Dockerfile "$$dir"

versions: ## the cutover suite on brokers and workers of VERSIONS (3.9.2,4.3.1); prints its record counts
	@figures=$$(mktemp) && trap 'rm -f "$$figures"' EXIT && go test -tags slow,e2e ./internal/testing/cutover -count=1 -timeout 30m \
		-run '^TestJVM$$' -cutover.versions $(VERSIONS) -cutover.figures "$$figures" $(TESTFLAGS); status=$$?; cat "$$figures"; exit $$status

drill: ## a failover and failback under load on brokers and workers of VERSIONS (3.9.2,4.3.1); prints the translation accuracy
	@go test -tags slow,e2e ./drill -count=1 -v -timeout 30m -run '^TestFailoverAndFailback$$/^[0-9]' -drill.versions $(VERSIONS) $(TESTFLAGS)

translation: ## the hard cases of offset translation on brokers and workers of VERSIONS, checked by a real consumer
	@go test -tags slow,e2e ./translate -count=1 -v -timeout 30m -run '^TestTranslationWithARunningConnector$$/^[0-9]' -translate.versions $(VERSIONS) $(TESTFLAGS)

fixtures: ## write savepoints of real jobs of FLINK (1.20.5) for SCENARIOS (all) into OUT, and compare the reader with Flink's
	@test -d "$(OUT)" || { echo 'make fixtures: OUT="$(OUT)" is not a directory: set OUT=DIR' >&2; exit 2; }
	@go test -tags slow,e2e ./internal/testing/flinklab -run '^TestSavepointsOfRealJobs$$' -count=1 -v -timeout 60m -flinklab.release '$(FLINK)' \
		-flinklab.scenarios '$(SCENARIOS)' -flinklab.out '$(abspath $(OUT))' -flinklab.state '$(STATE)' $(TESTFLAGS)

other-replicators: ## test the readers for other replicators against Kafka's own tools of VERSIONS; rewrites predecessor/testdata
	@go test -tags slow,e2e ./internal/testing/cutover -count=1 -timeout 30m -run '^TestJVM$$/./^programs$$' -cutover.versions $(VERSIONS) -cutover.programs $(TESTFLAGS)

hard-copies: ## compare on Kafka 2.4.1, on the tiered storage of 3.7.2, and while a leader is killed
	@go test -tags slow,e2e,hardcopies ./internal/testing/cutover -count=1 -v -timeout 30m -run '^TestHardCopies$$' $(TESTFLAGS)

old-mirror: ## compare on a real mirror of TOPICS (300) with retention and compaction: RUNS (20) healthy runs, then damage and groups
	@go test -C internal/testing/oldmirror -tags e2e,oldmirror -count=1 -v -timeout 60m -oldmirror.topics $(TOPICS) -oldmirror.runs $(RUNS) $(TESTFLAGS)

conformance: ## run the same cases on connecttest and on real workers of CONNECT_VERSIONS; writes connectrest/connecttest/conformance.md
	@nice go test -tags slow,e2e ./connectrest/connecttest -count=1 -timeout 60m -run '^TestConformance$$' -conformance.versions $(CONNECT_VERSIONS) \
		-conformance.table "$(abspath $(CONNECT_TABLE))" $(TESTFLAGS)

fuzz: ## run every fuzz target for FUZZTIME (30s, or total=1h for all); FUZZPACKAGES selects packages
	@nice -n 19 .ci/fuzz.sh $(FUZZTIME) $(FUZZPACKAGES)

bench-flink: ## compare the savepoint reader's speed with Flink's (Java, Maven)
	@go run ./internal/testing/bench/flink $(BENCHFLAGS)

bench-proof: ## time and peak memory of flinkmm2 compare, a plain consumer and kcat on real brokers, local and 40 ms away (Linux, kcat)
	@go test -C internal/testing/bench/proof -tags slow,e2e -run '^$$' -bench '^BenchmarkCompare$$' -benchtime 1x -timeout 60m $(BENCHFLAGS)

bench-connect: ## time offset writes: compared with curl, and in batches of several sizes on a real worker
	@go run ./internal/testing/bench/connect $(BENCHFLAGS)
	@go test -tags slow,e2e ./internal/testing/bench/connect -run '^$$' -bench '^BenchmarkRealWorker$$' -benchtime 1x -timeout 60m -worker $(CONNECT_WORKER) $(WORKERFLAGS)

bench-inputs: ## time and peak memory of the program for each kind of input: usual, ten times that, and oversized (Linux)
	@go test -tags slow ./internal/testing/bench/inputs -run '^$$' -bench . -benchtime 3x $(BENCHFLAGS)

# The first run downloads and compiles, because the network namespace of the second reaches no registry.
VOLUME = go test -C internal/testing/volume -tags volume -count=1 -run '^TestDownload$$' && \
	go test -C internal/testing/volume -tags volume -count=1 -v -timeout 90m -exec 'unshare --net'

bench-copy: ## compare the connector that init writes with the Flink job, over links with a TCP delay (Linux, root, iproute2, Java, Maven)
	@$(VOLUME) -run '^$$' -bench '^BenchmarkCopy' -benchtime 1x $(BENCHFLAGS)

bench-watch: ## count the bytes of watch --follow beside a release and a consumer, and watch 100,000 records a second (as bench-copy)
	@$(VOLUME) -run '^$$' -bench '^BenchmarkWatch$$' -benchtime 1x $(BENCHFLAGS)

volume: ## cut over at 50,000 records a second over a distant link, tune a slow copy, stall the target, and crash exactly-once workers (as bench-copy)
	@$(VOLUME) $(TESTFLAGS)

bench-pause: ## compare the pause of flinkmm2 cutover with that of a bare script, on real brokers, a real worker and Flink
	@go test -C internal/testing/onecommand -tags slow,e2e -run '^$$' -bench '^BenchmarkPause$$' -benchtime 1x -timeout 30m $(BENCHFLAGS)

bench-rehearsal: ## compare the pause that flinkmm2 rehearse reports with that of the cutover after it, on real servers
	@go test -C internal/testing/onecommand -tags slow,e2e -run '^$$' -bench '^BenchmarkRehearsal$$' -benchtime 1x -timeout 30m $(BENCHFLAGS)

ordinary-jobs: ## run init and cutover on every kind of job, on Flink 1.13, 1.15, 1.20 and 2
	@go test -tags slow,e2e ./internal/testing/onecommand -count=1 -v -timeout 60m -onecommand.all $(TESTFLAGS)

all-jobs: ## cut over 20 jobs on three Flink clusters at once, then update, roll back and watch them (Java, Maven, micromamba, Prometheus)
	@go test -C internal/testing/alljobs -tags slow,e2e -count=1 -v -timeout 30m -alljobs.twenty $(TESTFLAGS)

yarn: ## cut over three applications on real YARN and HDFS, a job in its own process, a chain and a compacted topic (Linux, Java, Maven, pip)
	@go test -C internal/testing/alljobs -tags e2e,yarn -count=1 -v -timeout 40m -run 'YARN|OwnProcess|Chain|Compacted' $(TESTFLAGS)

secured: ## follow the manual from acls to a rollback on Kafka 2.4 and 2.8 with logins, and break those logins (Java, Maven)
	@go test -C internal/testing/alljobs -tags e2e,secured -count=1 -v -timeout 75m -run '^TestSecured(Pauses|Logins|Quotas|Status|ExactlyOnce)' $(TESTFLAGS)

service: ## take a directory of connectors in service through their faults and repairs, on two real workers and three brokers (Java, Maven, Prometheus)
	@go test -C internal/testing/alljobs -tags e2e,service -count=1 -v -timeout 75m -run '^Test(ConnectorsInService|VerdictsWithReplicas|DamagedCopies|TasksOfAnOperator)$$' $(TESTFLAGS)

bench-all-jobs: ## compare the cutover of 20 jobs and the status of 100 with those of one, and measure the memory of watching 100 (Linux)
	@go test -C internal/testing/alljobs -tags slow,e2e -run '^$$' -bench '^BenchmarkAllJobs$$' -benchtime 1x -timeout 30m $(BENCHFLAGS)

bench-service: ## compare the status of 1,000 connectors with that of a release, and time faults until they are in the metrics (Linux, GNU time)
	@go test -tags slow ./internal/testing/bench/service -run '^$$' -bench . -benchtime 1x -timeout 60m $(BENCHFLAGS)

bench-rebalance: ## measure how long tasks pause when one of three workers is replaced, for each rebalance delay (Docker)
	@go test -C internal/testing/e2e ./docker -run '^$$' -bench '^BenchmarkRebalanceDelay$$' -benchtime 1x -timeout 30m $(BENCHFLAGS)

faults: ## run the fault matrix, or the cases that match FAULTS, on real brokers and workers; prints each outcome
	@nice go test -C internal/testing/e2e ./faults -count=1 -v -timeout 180m -run '^TestMatrix$$' -faults.cases '$(FAULTS)' \
		-faults.labs 3 -faults.at-once 1 $(TESTFLAGS)

diagnose: ## produce each fault that flinkmm2 diagnose names, on real brokers and a worker of CONNECT_WORKER (4.3.1)
	@go test -tags slow,e2e ./diagnose -count=1 -v -timeout 20m -run '^TestFaultTable$$/^real$$' -diagnose.kafka $(CONNECT_WORKER) $(TESTFLAGS)

registries: ## compare schema ids on two real Apicurio registries (Java, Maven)
	@.ci/registries.sh $(TESTFLAGS)

life: ## LIVES (1000) fresh lives of a connector, in memory; a failure prints its seed and its history
	@seed=$$(date +%s)000 && echo "the first seed is $$seed" && \
		go test ./internal/testing/life -count=1 -timeout 0 -life.seed $$seed -life.count $(LIVES) $(TESTFLAGS)

lint: ## linters, formatting, vet, tidy modules, known vulnerabilities
	@.ci/lint.sh

cutover: ## a whole migration on real brokers and a real worker over SASL_SSL, shown as it runs (Java, Maven)
	@go test -tags slow,e2e ./internal/cli -count=1 -timeout 30m -run '^TestAWholeMigrationOverSASLSSL$$' -transcript $(TESTFLAGS)

api: ## write api.txt, the list of all exported names
	@go test ./internal/testing/compat -tags slow -run '^TestEveryExportedNameIsListed$$' -update-api

cli-docs: ## generate docs/cli.md from the commands of the program
	@page=$$(go run ./cmd/flinkmm2 manual) && printf '%s\n' "$$page" >docs/cli.md

release-check: ## check the release's config and the workflows, and build a snapshot for this machine into dist
	@.ci/release-check.sh

release-snapshot: ## build a snapshot for all six platforms, and the images (Docker); RELEASEFLAGS go to goreleaser
	@.ci/release-check.sh all $(RELEASEFLAGS)
