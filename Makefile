# One line of help per target: "target: ## what it does".

GO      ?= go
PAGE    := node/web/client
BIN     := bin/atoll
# The releases that nodes of today share a cluster with, by their commits: the last one, and older ones. TestReleases names them too.
RELEASE := 7d28bdc
OLDER   := 522d914
LINTER  := .bin/golangci-lint-v2.15.0
VERSION := $(shell git describe --tags --always --dirty 2>/dev/null || echo unknown)
# ARGS are further flags of `make run`, and of all nodes of `make mesh`: make run ARGS="--http :9000".
ARGS    ?=

# The program is static: it runs on any Linux, and in an empty container. The race detector needs the C compiler.
export CGO_ENABLED := 0
# With the same flags, the program, the tests and the linter share what is compiled.
export GOFLAGS := $(filter-out -trimpath,$(shell $(GO) env GOFLAGS)) -trimpath
# The seed of the property tests. 0 is a random one.
export RAPID_SEED ?= 1
export MAKE

.DEFAULT_GOAL := help
.DELETE_ON_ERROR:
.PHONY: help build page dist dist-test run test ci long check lint vet unit unit-long race race-shared page-modules page-test install install-long
.PHONY: lab lab-short lab-test lab-clean fuzz fuzz-mesh bench bench-quick soak code-test load-test vanish-test soak-test renewal-test e2e mesh clean

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-12s %s\n", $$1, $$2 }' Makefile

build: $(BIN) ## build bin/atoll, the page inside

page: ## build the page, if its source has changed; the result is committed
	@sh tools/page.sh

dist: $(BIN) ## make what a release has, in bin/dist: programs, Debian packages, images, a Helm chart
	@sh tools/dist.sh "$(VERSION)" $(BIN)

dist-test: dist page-modules ## install, upgrade and run what a release has, with browsers; needs root
	sh tools/dist-test.sh

run: $(BIN) ## build and run one node: http://localhost:8080, data in ./data
	$(BIN) run --data ./data $(ARGS)

# The three tiers: tools/README.md says what each holds.
test: ## run the tests that need only Go and Node.js
	+@sh tools/steps.sh build vet page-test unit

ci: ## run make test, linters, race detector, browser tests and a short lab; needs root, installs what is missing
	+@sh tools/steps.sh page-modules 'install build' 'test lint' race-shared e2e lab-short

PARTS ?= install-long unit-long race fuzz load-test vanish-test soak-test renewal-test lab-test dist-test bench

long: ## run all other tests, or some: make long PARTS="fuzz lab-test"; needs root and a quiet machine
	+@sh tools/steps.sh --no-skips $(PARTS)

# What needs neither a node nor what install brings: one after the other, they keep the machine busy.
code-test:
	$(MAKE) lint
	$(MAKE) page-test
	$(MAKE) vet
	$(MAKE) race
	$(MAKE) unit
	$(MAKE) fuzz-mesh

check: ## run the linters and make test; needs no root
	+@sh tools/steps.sh lint test

# The linter is built and run at the lowest priority: in make ci it takes the CPU that waiting tests leave.
lint: $(LINTER) ## run the linters and check the format
	nice -n 19 $(LINTER) run ./...

# With these tags no file is left out: nothing says !lab, !load or !long.
vet:
	$(GO) vet -tags lab,load,long ./...

unit: ## run the Go tests
	$(GO) test -vet=off -count=1 -p 3 ./...

# The Go tests with random seeds, bars on wall-clock speed, long simulations and mutants.
unit-long:
	RAPID_SEED=0 $(GO) test -tags long -vet=off -count=1 -p 1 -timeout 60m -v ./...

race: ## run the Go tests with the race detector, the long simulations shortened
	CGO_ENABLED=1 sh tools/race.sh $(GO) test -race -short -p 3 -timeout 40m ./...

# The packages whose goroutines share the state of a meeting.
SHARED := node node/edge node/edge/socket node/internal/store node/handover node/internal/store/mirror node/handover/resume node/internal/proxy node/web signaling/bridge signaling/stream turn
# The simulations of these packages take a quarter of an hour with the race detector. CI runs one test for each way in which their goroutines
# meet, and make race runs all.
SIMULATED := node/conference cascade/link node/sfu node/mesh
SIMULATED_RUN := ^Test(Concurrent.*|TablesAreReadWhileTheyGrow|TableGrowsWhileThePacketSideWrites|WhatComesWhileAnArrivalCatchesUp|Sockets|CutWhileBusy|Fallback|ThinLink|Replaced|$\
	ThreeNodesOneRoom|MoveBetweenNodes|LostNode|TransitNode|TransitBottleneck|FiftyNodes)$$
RACE := CGO_ENABLED=1 sh tools/race.sh $(GO) test -race -short -vet=off -p 3 -timeout 20m

race-shared:
	$(RACE) $(addprefix ./,$(SHARED))
	$(RACE) -run '$(SIMULATED_RUN)' $(addprefix ./,$(SIMULATED))

page-modules: $(PAGE)/node_modules/.package-lock.json

page-test: page-modules ## run the type checker and the tests of the page
	cd $(PAGE) && npm test

install:
	sh tools/lab/install.sh

install-long:
	sh tools/lab/install.sh long

lab: $(BIN) ## run the whole network lab: real nodes, real browsers, an emulated WAN; needs root
	$(MAKE) install-long
	$(MAKE) lab-test

# The page in a real browser against a real node.
e2e: $(BIN) page-modules
	cd $(PAGE) && ATOLL_BIN=$(CURDIR)/$(BIN) npm run e2e

# What a node spends, measured on the real binary.
load-test: $(BIN)
	$(GO) test -tags load -count=1 -p 1 -timeout 20m -skip '^Test(Vanished|IdleRooms|Churn|Renewal)' -v ./tools/load ./tools/load/bench

# What a node gives back, and what rooms cost in which nothing happens. It waits for five minutes, works for some seconds, and counts: it may run
# beside others.
vanish-test: $(BIN)
	$(GO) test -tags load -count=1 -timeout 20m -run '^Test(Vanished|IdleRooms)' -v ./tools/load

# Whether a node grows. Three minutes at a seventh of a core, which others are to have first.
soak-test: $(BIN)
	nice -n 5 $(GO) test -tags load -count=1 -timeout 20m -run '^TestChurn' -v ./tools/load

# Certificates are renewed while nodes die: six minutes.
renewal-test: $(BIN)
	$(GO) test -tags load -count=1 -timeout 20m -run '^TestRenewal' -v ./tools/load

# The files with tests that need the lab. The other tests of their packages run with the unit tests.
LABS = $(shell grep -rl --include=*_test.go '^//go:build.*\blab\b' node cascade signaling turn geo tools 2>/dev/null)
LAB_PACKAGES = $(sort $(dir $(addprefix ./,$(LABS))))
# RUN selects lab tests: make lab-test RUN=TestPartition.
RUN = ^($(shell sed -n 's/^func \(Test[A-Za-z0-9_]*\).*/\1/p' $(LABS) | sort -u | paste -sd '|'))$$

lab-short: $(BIN) bin/atoll-$(RELEASE)
	@$(GO) test -tags lab -vet=off -count=1 -p 1 -timeout 20m -v -run '$(RUN)' $(LAB_PACKAGES)

lab-test: $(BIN) $(addprefix bin/atoll-,$(RELEASE) $(OLDER))
	@$(GO) test -tags lab,long -vet=off -count=1 -p 1 -timeout 120m -v -run '$(RUN)' $(LAB_PACKAGES)

lab-clean: ## remove what killed labs left behind; needs root
	$(GO) run ./tools/lab/cmd/lab down

# FUZZTIME is how long each target is fuzzed.
FUZZTIME ?= 10s

fuzz: ## fuzz every parser for FUZZTIME, 10s
	@grep -rn --include=*_test.go -o '^func Fuzz[A-Za-z0-9_]*' node cascade signaling turn geo tools | \
	while IFS=: read -r file line func; do \
		name=$${func#func }; \
		echo "$$(dirname $$file) $$name"; \
		$(GO) test -run '^$$' -fuzz "^$$name$$" -fuzztime $(FUZZTIME) ./$$(dirname $$file) </dev/null || exit 1; \
	done

# What other nodes and strangers send to the mesh ports, each parser for 12 s, six at a time. What they share is compiled
# before, or each of the six would do it.
fuzz-mesh:
	$(GO) test -c -fuzz . -o /dev/null ./cascade/link
	@grep -rn --include=*_test.go -o '^func Fuzz[A-Za-z0-9_]*' cascade/wire cascade/link cascade/member cascade/standby | \
	sed 's|^\(.*\)/[^/]*:[0-9]*:func \(.*\)$$|./\1 \2|' | grep -v FuzzMemory | \
	xargs -P 6 -L 1 sh -c 'exec sh tools/fuzz.sh "$$0" "$$1" 12s'

# What is measured: go doc ./tools/load/bench. ARGS are further flags: make bench ARGS="-v --only 1-to-50".
bench: $(BIN) bin/atoll-$(RELEASE) ## print and judge the benchmark: CPU per packet beside other servers and the last release, memory per participant; needs Debian's janus
	$(GO) run ./tools/load/cmd/load bench --release bin/atoll-$(RELEASE) --json bench.json --svg bench.svg $(ARGS)

bench-quick: $(BIN) ## CPU per packet beside plain pion alone, in two minutes
	$(GO) run ./tools/load/cmd/load bench --quick --window 2s $(ARGS)

soak: $(BIN) ## let 100 people come to a node and go for an hour, and see whether it grows
	$(GO) run ./tools/load/cmd/load soak $(ARGS)

mesh: $(BIN) ## build and run three nodes (eu, us, ap): http://localhost:8080 to 8082, data in ./data/mesh
	@sh tools/mesh.sh $(BIN) ./data/mesh $(ARGS)

clean: ## remove what was built
	rm -rf bin

# Go knows best whether the binary is up to date.
$(BIN): page
	$(GO) build -ldflags '-X github.com/atoll-mesh/atoll/node.Version=$(VERSION)' -o $@ ./node/cmd/atoll

# Its page is today's: what is tested is what nodes say to each other.
$(addprefix bin/atoll-,$(RELEASE) $(OLDER)): bin/atoll-%: $(PAGE)/dist.sha256
	rm -rf bin/source-$* && mkdir -p bin/source-$*
	git archive $* | tar -x -C bin/source-$*
	cp -r $(PAGE)/dist/. bin/source-$*/$(PAGE)/dist/
	$(GO) -C bin/source-$* build -ldflags '-X github.com/atoll-mesh/atoll/node.Version=$*' -o $(CURDIR)/$@ ./node/cmd/atoll
	rm -rf bin/source-$*

# npm leaves a copy of the lock file that says what is installed.
$(PAGE)/node_modules/.package-lock.json: $(PAGE)/package-lock.json
	cd $(PAGE) && npm ci --no-audit --no-fund --loglevel=error
	touch $@

$(LINTER):
	mkdir -p .bin
	GOBIN=$(CURDIR)/.bin nice -n 19 $(GO) install github.com/golangci/golangci-lint/v2/cmd/golangci-lint@$(patsubst .bin/golangci-lint-%,%,$(LINTER))
	mv .bin/golangci-lint $@
