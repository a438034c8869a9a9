# "make help" lists every target that has a line of the form "target: ## description".

GO      ?= go
PAGE    := node/web/client
BIN     := bin/atoll
# The commits of the releases that current nodes must share a cluster with: the latest and older ones. Tests in tools/lab and tools/load name them too.
RELEASE := e9af3c33
OLDER   := 7d28bdc 522d914
# The release that the thresholds of the benchmark refer to.
BASELINE := 7d28bdc
LINTER  := .bin/golangci-lint-v2.15.0
VERSION := $(shell git describe --tags --always --dirty 2>/dev/null || echo unknown)
# ARGS holds extra flags for `make run` and for every node of `make mesh`: make run ARGS="--http :9000".
ARGS    ?=

# The binary is statically linked, so it runs on any Linux and in an empty container. Only the race detector needs cgo.
export CGO_ENABLED := 0
# Identical flags let the binary, the tests and the linter share the build cache.
export GOFLAGS := $(filter-out -trimpath,$(shell $(GO) env GOFLAGS)) -trimpath
# The seed of the property tests; 0 selects a random seed.
export RAPID_SEED ?= 1
# A directory with cellular traces for TestCellularTraces, which is skipped without them. tools/README.md says which.
TRACES  ?= ../shared/samples/cellular
export ATOLL_TRACES ?= $(abspath $(TRACES))
export MAKE

.DEFAULT_GOAL := help
.DELETE_ON_ERROR:
.PHONY: help build page dist dist-test fresh-test run test ci long check lint vet unit unit-long race race-shared page-modules page-test install install-long
.PHONY: lab lab-short lab-test lab-clean fuzz fuzz-mesh bench bench-quick soak code-test load-test vanish-test soak-test renewal-test recording-test recording-hour e2e e2e-long mesh clean

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-12s %s\n", $$1, $$2 }' Makefile

build: $(BIN) ## build bin/atoll with the embedded web client

page: ## build the web client if its source has changed; commit the result
	@sh tools/page.sh

dist: $(BIN) ## build the release artifacts in bin/dist: binaries, Debian packages, images and a Helm chart
	@sh tools/dist.sh "$(VERSION)" $(BIN)

dist-test: dist page-modules ## install, upgrade and run the release artifacts, with browsers; needs root
	sh tools/dist-test.sh

run: $(BIN) ## build and run one node: http://localhost:8080, data in ./data
	$(BIN) run --data ./data --recordings ./data/recordings $(ARGS)

# The three test tiers are test, ci and long. tools/README.md describes them.
test: ## run the tests that need only Go and Node.js
	+@sh tools/steps.sh build vet page-test unit

ci: ## run make test, linters, race detector, browser tests and a short lab; needs root and installs missing tools
	+@sh tools/steps.sh page-modules 'install build' 'test lint' race-shared e2e lab-short

PARTS ?= install-long unit-long race fuzz load-test vanish-test soak-test renewal-test recording-test e2e-long lab-test dist-test fresh-test bench

long: ## run all other tests, or a selection with PARTS="fuzz lab-test"; needs root and an idle machine
	+@sh tools/steps.sh --no-skips $(PARTS)

fresh-test: ## run make test and .ci/run of HEAD in a minimal Debian, or one of them with TIERS=test or TIERS=ci; needs root
	sh tools/fresh-test.sh $(TIERS)

# The checks that need neither a node nor the tools from `make install`. They run in sequence because each keeps the machine busy.
code-test:
	$(MAKE) lint
	$(MAKE) page-test
	$(MAKE) vet
	$(MAKE) race
	$(MAKE) unit
	$(MAKE) fuzz-mesh

check: ## run the linters and make test; needs no root
	+@sh tools/steps.sh lint test

# The linter is built and run at the lowest priority, so that in `make ci` it uses only the CPU time that the tests leave idle.
lint: $(LINTER) ## run the linters and check the formatting
	nice -n 19 $(LINTER) run ./...

# These tags cover every file, because no build constraint uses !lab, !load or !long.
vet:
	$(GO) vet -tags lab,load,long ./...

unit: ## run the Go tests
	$(GO) test -vet=off -count=1 -p 3 ./...

# The Go tests with random seeds, wall-clock performance thresholds, long simulations and mutation tests.
unit-long:
	RAPID_SEED=0 $(GO) test -tags long -vet=off -count=1 -p 1 -timeout 60m -v ./...

race: ## run the Go tests with the race detector and shortened simulations
	CGO_ENABLED=1 sh tools/race.sh $(GO) test -race -short -p 3 -timeout 40m ./...

# CI runs the race detector on every package of the product that has a goroutine or a lock, except as listed here. `make race` has no exceptions.
CONCURRENT = $(patsubst %/,%,$(sort $(dir $(shell grep -rlE --include=*.go '^\s*go |"sync(/atomic)?"|AfterFunc' node cascade signaling turn geo))))
# Simulations of whole clusters, which take minutes with the race detector.
RACE_EXCLUDED := cascade/member node/cert/acme node/conference/ticket node/systest/chaos node/systest/hostile
# An engine with long property tests, and the command, whose tests start the nodes that package node covers.
RACE_EXCLUDED += cascade/room node/cmd/atoll
# Its own tests start no goroutine; those of package node run it in whole clusters.
RACE_EXCLUDED += node/config/settings
# The simulations in these packages take over 15 minutes, so CI runs one test for each way in which their goroutines interact.
RACE_SAMPLED := node/conference cascade/link node/sfu node/mesh node/systest/operations
RACE_SAMPLES := Concurrent.* TablesAreReadWhileTheyGrow TableGrowsWhileThePacketSideWrites PacketDuringCacheReplayIsNotLost
RACE_SAMPLES += Sockets CutWhileBusy Fallback ThinLink Replaced ThreeNodesOneRoom MoveBetweenNodes LostNode TransitNode TransitBottleneck FiftyNodes
RACE_SAMPLES += EncoderIsModerated XMPPChatAcrossNodes
RACE := CGO_ENABLED=1 sh tools/race.sh $(GO) test -race -short -vet=off -p 3 -timeout 20m

race-shared:
	$(RACE) $(addprefix ./,$(filter-out $(RACE_EXCLUDED) $(RACE_SAMPLED),$(CONCURRENT)))
	$(RACE) -run '^Test($(subst $() ,|,$(RACE_SAMPLES)))$$' $(addprefix ./,$(RACE_SAMPLED))

page-modules: $(PAGE)/node_modules/.package-lock.json

page-test: page-modules ## type-check and test the web client
	cd $(PAGE) && npm test

install:
	sh tools/lab/install.sh

install-long:
	sh tools/lab/install.sh long

lab: $(BIN) ## run the whole network lab: real nodes, real browsers, an emulated WAN; needs root
	$(MAKE) install-long
	$(MAKE) lab-test

# Tests the web client in a real browser against a real node.
e2e: $(BIN) page-modules
	cd $(PAGE) && ATOLL_BIN=$(CURDIR)/$(BIN) npm run e2e

# Measures background blur and noise suppression at the receiver.
e2e-long: $(BIN) page-modules
	cd $(PAGE) && ATOLL_BIN=$(CURDIR)/$(BIN) npm run e2e -- --mode long

# Measures the resource usage of the real binary.
load-test: $(BIN) bin/atoll-$(RELEASE) bin/atoll-7d28bdc
	$(GO) test -tags load -count=1 -p 1 -timeout 20m -skip '^Test(Vanished|IdleRooms|Churn|Renewal)' -v ./tools/load ./tools/load/bench

# Checks that a node releases the resources of vanished clients, and measures the cost of idle rooms. It waits for five minutes and uses
# the CPU for only a few seconds, so it can run alongside other tests.
vanish-test: $(BIN)
	$(GO) test -tags load -count=1 -timeout 20m -run '^Test(Vanished|IdleRooms)' -v ./tools/load

# Checks a node for leaks. It uses a seventh of a core for three minutes, at a lower priority than other tests.
soak-test: $(BIN)
	nice -n 5 $(GO) test -tags load -count=1 -timeout 20m -run '^TestChurn' -v ./tools/load

# Checks that certificates are renewed while nodes fail. It takes six minutes.
renewal-test: $(BIN)
	$(GO) test -tags load -count=1 -timeout 20m -run '^TestRenewal' -v ./tools/load

# Records meetings while nodes, disks and S3 fail, and judges the files with ffmpeg and browsers.
recording-test: $(BIN)
	$(GO) test -tags load -count=1 -p 1 -parallel 4 -timeout 30m -skip '^TestLongRecording' -v ./tools/load/recording/...

# Records one meeting for an hour, and checks lip sync and memory.
recording-hour: $(BIN)
	$(GO) test -tags load -count=1 -timeout 90m -run '^TestLongRecording' -v ./tools/load/recording -recording.length 1h

# The files with tests that need the lab. The other tests of their packages run with the unit tests.
LABS = $(shell grep -rl --include=*_test.go '^//go:build.*\blab\b' node cascade signaling turn geo tools 2>/dev/null)
LAB_PACKAGES = $(sort $(dir $(addprefix ./,$(LABS))))
# RUN selects lab tests: make lab-test RUN=TestPartition.
RUN = ^($(shell sed -n 's/^func \(Test[A-Za-z0-9_]*\).*/\1/p' $(LABS) | sort -u | paste -sd '|'))$$

lab-short: $(BIN) bin/atoll-$(RELEASE) bin/atoll-7d28bdc
	@$(GO) test -tags lab -vet=off -count=1 -p 1 -timeout 20m -v -run '$(RUN)' $(LAB_PACKAGES)

lab-test: $(BIN) $(addprefix bin/atoll-,$(RELEASE) $(OLDER))
	@$(GO) test -tags lab,long -vet=off -count=1 -p 1 -timeout 120m -v -run '$(RUN)' $(LAB_PACKAGES)

lab-clean: ## clean up after lab runs that were killed; needs root
	$(GO) run ./tools/lab/cmd/lab down

# FUZZTIME is how long each target is fuzzed.
FUZZTIME ?= 10s

fuzz: ## fuzz every parser for FUZZTIME (default 10s)
	@grep -rn --include=*_test.go -o '^func Fuzz[A-Za-z0-9_]*' node cascade signaling turn geo tools | \
	while IFS=: read -r file line func; do \
		name=$${func#func }; \
		echo "$$(dirname $$file) $$name"; \
		$(GO) test -run '^$$' -fuzz "^$$name$$" -fuzztime $(FUZZTIME) ./$$(dirname $$file) </dev/null || exit 1; \
	done

# Fuzzes the parsers of the mesh ports, which other nodes and unauthenticated senders can reach, for 12 s each and six at a time. Shared
# dependencies are compiled first, or all six processes would compile them.
fuzz-mesh:
	$(GO) test -c -fuzz . -o /dev/null ./cascade/link
	@grep -rn --include=*_test.go -o '^func Fuzz[A-Za-z0-9_]*' cascade/wire cascade/link cascade/member cascade/standby | \
	sed 's|^\(.*\)/[^/]*:[0-9]*:func \(.*\)$$|./\1 \2|' | grep -v FuzzMemory | \
	xargs -P 6 -L 1 sh -c 'exec sh tools/fuzz.sh "$$0" "$$1" 12s'

# `go doc ./tools/load/bench` describes the measurements. ARGS holds extra flags: make bench ARGS="-v --only 1-to-50".
bench: $(BIN) bin/atoll-$(BASELINE) ## run the benchmark and check its targets: CPU per packet against other servers and an earlier release, memory per participant; needs Debian's janus
	$(GO) run ./tools/load/cmd/load bench --release bin/atoll-$(BASELINE) --json bench.json --svg bench.svg $(ARGS)

bench-quick: $(BIN) ## compare CPU per packet with plain pion only; takes two minutes
	$(GO) run ./tools/load/cmd/load bench --quick --window 2s $(ARGS)

soak: $(BIN) ## let 100 participants join and leave a node for an hour, and check it for leaks
	$(GO) run ./tools/load/cmd/load soak $(ARGS)

mesh: $(BIN) ## build and run three nodes (eu, us, ap): http://localhost:8080 to 8082, data in ./data/mesh
	@sh tools/mesh.sh $(BIN) ./data/mesh $(ARGS)

clean: ## remove the build output
	rm -rf bin

# This rule always runs, and the Go build cache decides what to rebuild.
$(BIN): page
	$(GO) build -ldflags '-X github.com/atoll-mesh/atoll/node.Version=$(VERSION)' -o $@ ./node/cmd/atoll

# Older releases are built with the current web client, because the tests cover only the protocol between nodes.
$(addprefix bin/atoll-,$(RELEASE) $(OLDER)): bin/atoll-%: $(PAGE)/dist.sha256
	rm -rf bin/source-$* && mkdir -p bin/source-$*
	git archive $* | tar -x -C bin/source-$*
	cp -r $(PAGE)/dist/. bin/source-$*/$(PAGE)/dist/
	$(GO) -C bin/source-$* build -ldflags '-X github.com/atoll-mesh/atoll/node.Version=$*' -o $(CURDIR)/$@ ./node/cmd/atoll
	rm -rf bin/source-$*

# npm records the installed packages in this copy of the lock file.
$(PAGE)/node_modules/.package-lock.json: $(PAGE)/package-lock.json
	cd $(PAGE) && npm ci --no-audit --no-fund --loglevel=error
	touch $@

$(LINTER):
	mkdir -p .bin
	GOBIN=$(CURDIR)/.bin nice -n 19 $(GO) install github.com/golangci/golangci-lint/v2/cmd/golangci-lint@$(patsubst .bin/golangci-lint-%,%,$(LINTER))
	mv .bin/golangci-lint $@
