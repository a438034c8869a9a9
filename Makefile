# "make help" lists every target that has a line of the form "target: ## description".

GO      ?= go
PAGE    := node/web/client
BIN     := bin/atoll
# The last release, with which current nodes share a cluster. tools/release and the browser tests name it too.
RELEASE := 8234c7bc
# Pinned tools, which are built from source when a target needs them.
TOOLS       := .bin
LINTER      := $(TOOLS)/golangci-lint-v2.15.0
ACTIONLINT  := $(TOOLS)/actionlint-v1.7.12
GOVULNCHECK := $(TOOLS)/govulncheck-v1.11.0
SBOM_GO     := $(TOOLS)/cyclonedx-gomod-v1.10.0
VERSION := $(shell git describe --tags --always --dirty 2>/dev/null || echo unknown)
# ARGS holds extra flags for `make run` and for every node of `make mesh`: make run ARGS="--http :9000".
ARGS    ?=

# The binary is statically linked, so it runs on any Linux and in an empty container. Only the race detector needs cgo.
export CGO_ENABLED := 0
# Identical flags let the binary, the tests and the linter share the build cache.
export GOFLAGS := $(filter-out -trimpath,$(shell $(GO) env GOFLAGS)) -trimpath
export MAKE

.DEFAULT_GOAL := help
.DELETE_ON_ERROR:
.PHONY: help build page dist dist-test run quick test sim mutate ci long long-status release-check budgets fresh-test check govulncheck bench bench-quick bench-scale soak mesh clean

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-13s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

build: $(BIN) ## build bin/atoll with the embedded web client

page: ## build the web client and the console if their source has changed; commit the result
	@sh tools/page.sh

dist: $(BIN) $(SBOM_GO) ## build the release artifacts in bin/dist: binaries, Debian packages, images, a Helm chart and SBOMs
	@sh tools/dist.sh "$(VERSION)" $(BIN) $(SBOM_GO)

dist-test: dist page-modules ## install, upgrade and run the release artifacts, with browsers; needs root
	sh tools/dist-test.sh

run: $(BIN) ## build and run one node: http://localhost:8080, data in ./data
	$(BIN) run --data ./data --recordings ./data/recordings $(ARGS)

# tools/README.md describes the test tiers.
quick: page-modules page ## test the packages that differ from main, or from BASE=commit
	@$(TEST_GC) $(SUITE) -base '$(BASE)' quick $(TEST_FLAGS) -tags page

test: page-modules build ## test every feature; needs only Go and Node.js
	@$(TEST_GC) $(SUITE) test $(TEST_FLAGS) -tags page $(SLOWEST) ./$(PAGE) ./...

sim: ## run the long simulations on fixed seeds
	@$(TEST_GC) $(SUITE) sim $(TEST_FLAGS)

mutate: ## list the mutants that tests miss, in the lines that differ from main or in PKG=./node/pressure
	@$(TEST_GC) $(GO) run ./tools/mutate -base '$(BASE)' $(ARGS) $(PKG)

ci: ## run make test, make sim, linters, race detector, browser tests and a short lab; needs root and installs missing tools
	+@sh tools/steps.sh page-modules 'install build' test sim lint race-shared e2e-short lab-short

LONG_PARTS := long-sim long-seeds long-race long-browser long-lab long-jitsi long-load
PARTS      ?= install-long $(LONG_PARTS)

long: ## run all other tests in rotation, 20 minutes per part, or only PARTS="long-sim long-lab"; needs root and an idle machine
	+@sh tools/steps.sh --no-skips $(PARTS)

long-status: ## show the commit at which each test of make long last passed
	@$(SUITE) -ledger '$(LEDGER)' status

release-check: ## run the benchmark, the packages, Kubernetes, a fresh machine, the time budgets and a full rotation; needs what make long needs
	+@LONG_COMMAND=rotation sh tools/steps.sh --no-skips install-long bench dist-test kubernetes-test fresh-test budgets causes-test $(LONG_PARTS)

budgets: ## check the time budgets of the tiers on a clean clone of HEAD; needs root and an idle machine
	@sh tools/budgets.sh

fresh-test: ## run make test and .ci/run of HEAD in a minimal Debian, or one of them with TIERS=test or TIERS=ci; needs root
	sh tools/fresh-test.sh $(TIERS)

check: ## run the linters and make test; needs no root
	+@sh tools/steps.sh lint test

# No tier runs this, because it downloads its database.
govulncheck: $(GOVULNCHECK) ## check the program for known vulnerabilities; contacts vuln.go.dev
	$(GOVULNCHECK) ./node/cmd/atoll

# `go doc ./tools/load/bench` describes the measurements. ARGS holds extra flags: make bench ARGS="-v --only 1-to-50".
BENCH = $(GO) run ./tools/load/cmd/load bench --release bin/atoll-$(RELEASE)

bench: $(BIN) bin/atoll-$(RELEASE) ## run the benchmark against the last release, pion and Debian's janus; fails on a regression
	$(BENCH) --json bench.json --svg bench.svg $(ARGS)
	$(if $(ARGS),,$(MAKE) bench-scale)

# SCALE selects scenarios: make bench-scale SCALE='Opening|StandIns'.
bench-scale: $(BIN) ## measure clusters of up to 200 nodes; part of make bench without ARGS
	$(GO) test -tags long,load -vet=off -count=1 -p 1 -timeout 60m -v -run '^TestScale($(SCALE))' \
		./tools/load ./node/systest/scale ./node/conference ./cascade/link

bench-quick: $(BIN) bin/atoll-$(RELEASE) ## compare CPU per packet with the last release and pion; takes two minutes
	$(BENCH) --quick --pairs 16 $(ARGS)

soak: $(BIN) ## let 100 participants join and leave a node for an hour, and check it for leaks
	$(GO) run ./tools/load/cmd/load soak $(ARGS)

mesh: $(BIN) ## build and run three nodes (eu, us, ap): http://localhost:8080 to 8082, data in ./data/mesh
	@sh tools/mesh.sh $(BIN) ./data/mesh $(ARGS)

clean: ## remove the build output
	rm -rf bin

# This rule always runs, and the Go build cache decides what to rebuild.
$(BIN): page
	$(GO) build -ldflags '-X github.com/atoll-mesh/atoll/node.Version=$(VERSION)' -o $@ ./node/cmd/atoll

# A release is built with the current web client, because the tests cover only the protocol between nodes.
$(sort bin/atoll-$(RELEASE) bin/atoll-8234c7bc): bin/atoll-%: $(PAGE)/dist.sha256
	rm -rf bin/source-$* && mkdir -p bin/source-$*
	git archive $* | tar -x -C bin/source-$*
	cp -r $(PAGE)/dist/. bin/source-$*/$(PAGE)/dist/
	$(GO) -C bin/source-$* build -ldflags '-X github.com/atoll-mesh/atoll/node.Version=$*' -o $(CURDIR)/$@ ./node/cmd/atoll
	rm -rf bin/source-$*

# npm records the installed packages in this copy of the lock file.
$(PAGE)/node_modules/.package-lock.json: $(PAGE)/package-lock.json
	cd $(PAGE) && npm ci --no-audit --no-fund --loglevel=error
	touch $@

$(LINTER): SOURCE := github.com/golangci/golangci-lint/v2/cmd/golangci-lint
$(ACTIONLINT): SOURCE := github.com/rhysd/actionlint/cmd/actionlint
$(GOVULNCHECK): SOURCE := golang.org/x/vuln/cmd/govulncheck
$(SBOM_GO): SOURCE := github.com/CycloneDX/cyclonedx-gomod/cmd/cyclonedx-gomod
$(LINTER) $(ACTIONLINT) $(GOVULNCHECK) $(SBOM_GO):
	GOBIN=$(abspath $(@D)) nice -n 19 $(GO) install $(SOURCE)@$(lastword $(subst -, ,$@))
	mv $(@D)/$(notdir $(SOURCE)) $@

include tools/tests.mk
