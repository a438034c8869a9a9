# The steps of the test tiers, which tools/README.md describes. The Makefile includes this file, so paths start at the repository's root.

# The seed of the property tests; 0 selects a random seed.
export RAPID_SEED ?= 1

.PHONY: lint vet unit unit-long race race-shared page-modules page-test install install-long e2e e2e-short e2e-long fuzz
.PHONY: $(LONG_PARTS) bin/load causes-test data-test rights-test upgrade-test fixture
.PHONY: load-test vanish-test soak-test renewal-test recording-test recording-hour captions-test kubernetes-test lab lab-short lab-test lab-clean

lint: $(LINTER) $(ACTIONLINT) page-modules ## run the linters, and check the formatting and the workflows
	$(ACTIONLINT) -shellcheck= -pyflakes= .github/workflows/*.yml
	cd $(PAGE) && npm run lint && npx oxfmt --check console && npx oxlint console
	$(LINTER) run ./...

# These tags cover every file, because no build constraint uses their negation.
vet:
	$(GO) vet -tags lab,load,long,page ./...

SUITE := $(GO) run ./tools/suite
# Tests have small heaps and much garbage: at the default GOGC, the collector takes up to a quarter of their CPU time.
TEST_GC := GOGC=400 GOMEMLIMIT=2GiB
# In virtual time a second processor only adds wake-ups. The race detector and make long use all.
TEST_FLAGS := -vet=off -cpu 1 -p 3 -timeout 20m
# The slowest packages start first, or one core idles while the last of them ends.
SLOWEST := ./node ./node/cmd/atoll ./node/systest/hostile

unit: ## run the Go tests of make test
	@$(TEST_GC) $(SUITE) test $(TEST_FLAGS) $(SLOWEST) ./...

# `go doc ./tools/suite` describes the rotation. Its ledger outlasts make clean and git clean.
LEDGER       ?= $(shell git rev-parse --git-common-dir)/long.json
MINUTES      ?= 20
LONG_COMMAND ?= long

$(LONG_PARTS): long-%:
	@trap '$(CLEAN_UP)' EXIT; $(SUITE) -ledger '$(LEDGER)' -commit '$(VERSION)' -time $(MINUTES)m $(LONG_COMMAND) $*

unit-long long-sim long-browser long-lab long-jitsi long-load: $(BIN) bin/atoll-$(RELEASE)
# The job that the end of a part interrupts leaves its network namespaces behind.
long-lab long-jitsi: CLEAN_UP = $(GO) run ./tools/lab/cmd/lab down
long-browser: page-modules bin/load

bin/load:
	$(GO) build -o $@ ./tools/load/cmd/load

# The Go tests with random seeds, wall-clock performance thresholds, long simulations and mutation tests.
unit-long:
	RAPID_SEED=0 $(GO) test -tags long -vet=off -count=1 -p 1 -timeout 120m -v ./...

RACE := $(TEST_GC) CGO_ENABLED=1 sh tools/race.sh $(GO) test -race -short -vet=off -p 3

race: ## run the Go tests with the race detector and shortened simulations
	ATOLL_SIM=1 $(RACE) -timeout 60m ./...

# CI runs the race detector on every package of the product that has a goroutine or a lock, except as listed here. `make race` has no exceptions.
CONCURRENT = $(patsubst %/,%,$(sort $(dir $(shell grep -rlE --include=*.go --exclude=*_test.go '^\s*go |"sync(/atomic)?"|AfterFunc' node cascade signaling turn geo))))
# Simulations of whole clusters, which take minutes with the race detector.
RACE_EXCLUDED := cascade/member node/cert/acme
# The command, whose tests start the nodes that package node covers.
RACE_EXCLUDED += node/cmd/atoll
# The simulations in these packages take over 15 minutes, so CI runs one test for each way in which their goroutines interact.
RACE_SAMPLED := node/conference cascade/link node/sfu node/mesh node/systest/operations
RACE_SAMPLES := Concurrent.* TablesAreReadWhileTheyGrow TableGrowsWhileThePacketSideWrites PacketDuringCacheReplayIsNotLost
RACE_SAMPLES += Sockets CutWhileBusy Fallback ThinLink Replaced ThreeNodesOneRoom MoveBetweenNodes LostNode TransitNode TransitBottleneck FiftyNodes
RACE_SAMPLES += EncoderIsModerated XMPPChatAcrossNodes

race-shared:
	$(RACE) -timeout 20m $(addprefix ./,$(filter-out $(RACE_EXCLUDED) $(RACE_SAMPLED),$(CONCURRENT)))
	ATOLL_SIM=1 $(RACE) -timeout 20m -run '^Test($(subst $() ,|,$(RACE_SAMPLES)))$$' $(addprefix ./,$(RACE_SAMPLED))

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

# CI leaves the slowest of these files to make long.
E2E_SLOW := axe background devices hostcontrols notices paths phone presenting private screen speaker weak

e2e-short: $(BIN) page-modules
	cd $(PAGE) && ATOLL_BIN=$(CURDIR)/$(BIN) npm run e2e -- $(E2E_SLOW:%=--exclude e2e/%.test.ts)

# Runs the browser tests that are slow or judge speed.
e2e-long: $(BIN) bin/atoll-$(RELEASE) page-modules bin/load
	cd $(PAGE) && ATOLL_BIN=$(CURDIR)/$(BIN) npm run e2e -- --mode long

# Measures the resource usage of the real binary.
load-test: $(BIN) bin/atoll-$(RELEASE)
	$(GO) test -tags load -count=1 -p 1 -timeout 20m -skip '^Test(Vanished|IdleRooms|Churn|Renewal|WarmPathCost)' -v ./tools/load ./tools/load/bench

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
recording-test: $(BIN) bin/atoll-$(RELEASE)
	$(GO) test -tags load -count=1 -p 1 -parallel 4 -timeout 60m -skip '^TestLongRecording' -v ./tools/load/recorded/...

# Records one meeting for an hour, and checks lip sync and memory.
recording-hour: $(BIN)
	$(GO) test -tags load -count=1 -timeout 90m -run '^TestLongRecording' -v ./tools/load/recorded -recording.length 1h

# Captions real speech with pocketsphinx, and tries whisper.cpp and the last release.
captions-test: $(BIN) bin/atoll-$(RELEASE)
	$(GO) test -tags load -count=1 -timeout 30m -run '^Test(WordErrors|Cost|LastRelease|WhisperServer)$$' -v ./node/systest/transcription

# Installs and upgrades the Helm chart under real kubelets. It needs root.
kubernetes-test: $(BIN) bin/atoll-$(RELEASE)
	$(GO) build -o bin/ ./tools/image
	$(GO) test -tags load -count=1 -timeout 40m -v ./tools/kubernetes

# The files with tests that need the lab. The other tests of their packages run with the unit tests.
LABS = $(shell grep -rl --include=*_test.go '^//go:build.*\blab\b' node cascade signaling turn geo tools 2>/dev/null)
LAB_PACKAGES = $(sort $(dir $(addprefix ./,$(LABS))))
# RUN selects lab tests: make lab-test RUN=TestPartition.
RUN = ^($(shell sed -n 's/^func \(Test[A-Za-z0-9_]*\).*/\1/p' $(LABS) | sort -u | paste -sd '|'))$$

# CI leaves these to make long.
LAB_SLOW := ^Test(Drain|ThreeNodes)$$

lab-short: $(BIN) bin/atoll-$(RELEASE)
	@$(GO) test -tags lab -vet=off -count=1 -p 1 -timeout 20m -v -run '$(RUN)' -skip '$(LAB_SLOW)' $(LAB_PACKAGES)

lab-test: $(BIN) bin/atoll-$(RELEASE)
	@$(GO) test -tags lab,long -vet=off -count=1 -p 1 -timeout 180m -v -run '$(RUN)' $(LAB_PACKAGES)

upgrade-test: $(BIN) bin/atoll-$(RELEASE) ## run real nodes beside those of the last release, in both directions; needs root
	$(GO) test -tags lab,long -vet=off -count=1 -p 1 -v -run 'AcrossReleases$$|^TestLockedThrough|^TestRollback' ./tools/lab/locked ./tools/lab/clusterrules

rights-test: $(BIN) bin/atoll-$(RELEASE) ## end users' rights with real login servers, and beside the last release; needs root
	$(GO) test -tags lab,long -vet=off -count=1 -timeout 30m -v -run '^Test(Leaving|ReleasedRights|EndedLinks)' ./tools/lab/clusterrules

data-test: $(BIN) bin/atoll-$(RELEASE) ## run 300 seeds of the model test of stored data; needs root
	$(GO) test -tags long -vet=off -count=1 -timeout 60m -v ./node/systest/durability -model.seeds 300 $(ARGS)

# The model test must find the faults of this release.
data-test unit-long long-sim: bin/atoll-8234c7bc

# Has the last release write its data for the tests of node/systest/releases. It needs root, and replaces no fixture.
fixture: bin/atoll-$(RELEASE)
	$(GO) test -tags lab,long -count=1 -run '^TestWriteFixture$$' ./tools/lab/clusterrules \
		-fixture.program $(CURDIR)/$< -fixture.folder $(CURDIR)/node/systest/releases/testdata/$(RELEASE)

# It takes longer than a part of make long.
causes-test:
	$(MAKE) lab-test RUN=TestPlantedCauses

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
