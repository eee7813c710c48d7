# Common tasks. .ci/run runs the checks that a change must pass.

GO      ?= go
COMMIT  ?= $(shell git describe --always --abbrev=12 --exclude='*' --dirty=.dirty 2>/dev/null)
LDFLAGS := -s -w -X github.com/weir-store/weir/internal/buildinfo.commit=$(COMMIT)
TOOL    := $(GO) tool -modfile=internal/tools/go.mod
ENGINE  ?= docker
IMAGE   ?= weir:dev

# Packages whose tests need no processes, for make quick.
QUICK   := ./core/... ./fsm/... ./transport/... ./client/... ./worker/...

.PHONY: all build image push quick test e2e acceptance race lint format bench docs smoke jepsen release ci clean

all: build test

build: ## build bin/weir; it shares the build cache with go test and .ci/run
	$(GO) build -ldflags '$(LDFLAGS)' -o bin/ ./cmd/weir

image: ## build the container image $(IMAGE); it has no C library, so its program is static, as in a release
	rm -rf bin/image && mkdir -p bin/image/data
	CGO_ENABLED=0 $(GO) build -trimpath -gcflags=all=-dwarf=false -ldflags '$(LDFLAGS)' -o bin/image/ ./cmd/weir
	deploy/licenses.sh bin/image/weir bin/image/licenses
	install -m 644 LICENSE bin/image
	$(ENGINE) build -f deploy/Dockerfile -t $(IMAGE) bin/image

push: image ## build the image and push it to a registry: make push IMAGE=registry.example.org/weir:1.0
	$(ENGINE) push $(IMAGE)

quick: ## test the packages that change most, without their long tests
	$(GO) test -short $(QUICK)

test: ## run the tests that need only Go
	$(GO) test ./...

e2e: ## run the tests that start programs
	.ci/run e2e

acceptance: ## run the acceptance tests and print a table of requirements and results
	@$(GO) test -tags e2e -json -timeout 30m ./tests/acceptance -run '^TestA[0-9]+_' | $(GO) run ./tests/matrix

race: ## find data races; it needs a C compiler
	.ci/run race

lint:
	.ci/run lint

format: ## gofumpt and import order
	$(TOOL) golangci-lint fmt ./...

bench: ## compare with: make bench > new.txt; go tool -modfile=internal/tools/go.mod benchstat old.txt new.txt
	@$(GO) test -run '^$$' -bench . -benchmem -count 6 ./storage/... ./core/... ./fsm/...

docs: ## regenerate files; a test compares them
	$(GO) generate ./...

smoke: ## test three containers while one is stopped
	deploy/smoke.sh

jepsen: ## DURATION=10m for a long run
	$(GO) run ./cmd/weir-jepsen --duration $(or $(DURATION),60s)

release: ## build archives, bills of materials and checksums in bin/release
	deploy/release.sh

ci:
	.ci/run all

clean:
	rm -rf bin
