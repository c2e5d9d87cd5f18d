# raftrig: load tests for Raft implementations. make help lists the commands.
# This file builds; every command that runs something is one call of bin/raftrig.

# A folder with a builtin.mk is a built-in product. Those behind the gateway have raftrig's
# servers in Go, the others their own, or ones in another language.
built-in := $(sort $(foreach f,$(wildcard */builtin.mk),$(eval $(file <$(f)))$(class)/$(order)/$(f:/builtin.mk=)))
of-class = $(notdir $(filter $(1)/%,$(built-in)))
GATEWAY := $(call of-class,gateway)
NATIVE := $(sort $(call of-class,library)) $(call of-class,system)
PRODUCTS ?= $(GATEWAY) $(NATIVE)
include mk/words.mk
include mk/help.mk
# New figures and their tables change no program, so a measurement in parts keeps a clean commit.
COMMIT = $(eval COMMIT := $(ask-commit))$(COMMIT)
ask-commit = $(shell c=$$(git rev-parse --short=12 HEAD 2>/dev/null) || { echo unknown; exit; }; \
	git diff --quiet HEAD -- . ':!figures' ':!*.md' || c=$$c-dirty; echo "$$c")
# A product may have a module or a repository of its own: its folder, and the one
# whose bin/ gets the programs.
FROM :=
INTO := $(CURDIR)/
# By exact version; go fetches and keeps it.
BENCHSTAT := golang.org/x/perf/cmd/benchstat@v0.0.0-20260929162123-406019bb8b68
TESTRUN := . scripts/go-env.sh && exec go run ./internal/dev/testrun

COMMANDS := help build demo calm compare predict recheck choose operations reproduce faults power figures report submit doctor version clean \
	plan deploy extend env destroy node-rtt partition heal
.DEFAULT_GOAL := help
.PHONY: $(COMMANDS) products programs go dist install soak detect test test-slow lint bench bench-frontend table proto FORCE

$(COMMANDS): bin/raftrig
	@[ -x bin/raftrig ] || $(MAKE) --no-print-directory -s bin/raftrig # after clean
	@exec bin/raftrig make -root $(CURDIR) -goals $(call quote,$(MAKECMDGOALS)) $@ $(OPTIONS_GIVEN)

products:
	@echo $(GATEWAY) $(NATIVE)

# make hashiraft.start and the like. Variables of the command line go along. A
# rule for each product: one with several patterns would count all of them as
# made when one is.
define product-verbs
$(1).%: FORCE
	@RAFTRIG_GOALS=$$(call quote,$$(MAKECMDGOALS)) $$(MAKE) --no-print-directory -C $(1) $$(call quote,$$*)
endef
$(foreach p,$(GATEWAY) $(NATIVE) example,$(eval $(call product-verbs,$(p))))
# For make hashiraft start, the built-in rules would ask the rule above for hashiraft.o.
$(foreach p,$(filter $(GATEWAY) $(NATIVE) example,$(if $(rig-help-goals),,$(MAKECMDGOALS))),$(error \
	$(p) is a product, not a target: use make -C $(p) COMMAND))

# go-programs,FILES builds those programs of bin/ together.
go-programs = FLEET_ARCH=$(call quote,$(FLEET_ARCH)) $(CURDIR)/scripts/go-programs.sh \
	$(INTO) $(call quote,$(FROM)) $(call quote,$(if $(filter-out %-server,$(1)),$(COMMIT))) $(call split,$(1))

programs: | go
	@$(call go-programs,$(PROGRAMS))
# The demo's programs are compiled beside raftrig, whose last packages would leave a core idle.
beside :=
demo calm: beside = $(if $(rig-help-goals),,$(foreach p,bin/fleet bin/hashiraft-client bin/hashiraft-server,$(if $(wildcard $(p)),,$(p))))
bin/raftrig: FORCE | go
	@$(call go-programs,$@ $(beside))
bin/fleet bin/detect bin/bench bin/aeron-model bin/test/dryrig: FORCE | go
	@$(call go-programs,$@)
bin/%-server: FORCE | go
	@$(call go-programs,$@)
bin/%-client: FORCE | go
	@$(call go-programs,$@)

go:
	@command -v go >/dev/null || { echo "make: go is not on the PATH: install Go 1.27 or newer" >&2; exit 1; }

VERSION = $(shell git describe --tags --always --dirty --abbrev=12 2>/dev/null || echo unknown)
PREFIX = /usr/local
dist: | go ## write a tarball of static binaries to dist/; GOARCH=arm64 for another architecture
	@scripts/package.sh dist $(call quote,$(VERSION))

install: | go ## install PREFIX/bin/raftrig; PREFIX=/usr/local
	@$(call check-path,$(PREFIX))scripts/package.sh install $(call quote,$(VERSION)) $(call quote,$(DESTDIR)$(PREFIX))

soak: | go ## search for safety and liveness violations; ROUNDS=100 faults on each of PRODUCTS
	@$(TESTRUN) $(call flag,rounds,ROUNDS) soak $(call split,$(PRODUCTS))

detect: bin/detect ## measure which planted bugs the safety check finds; ROUNDS=10 runs of each; ONLY=causes SEED=1 tests the diagnosis
	@. scripts/go-env.sh && exec bin/detect $(call flag,rounds,ROUNDS) $(call flag,only,ONLY) $(call flag,seed,SEED)

test: | go ## Go lint, unit tests and a real cluster, in a few minutes; needs only Go
	@$(TESTRUN) short

test-slow: | go ## every test, with the race detector; PRODUCTS=etcd selects one product's
	@$(TESTRUN) slow $(if $(filter file,$(origin PRODUCTS)),,$(call split,$(PRODUCTS)))

lint: | go ## gofmt, vet, staticcheck, shellcheck, clippy, terraform validate
	@scripts/lint.sh

bench: bin/bench $(if $(ONLY),,build) ## time every feature and the rig's own parts beside floors and peers; ONLY=keys selects rows of the feature table, with ROUNDS=1 of each
	@$(if $(ONLY),,scripts/bench.sh $(call quote,$(BENCHSTAT)))
	@exec bin/bench $(call flag,only,ONLY) $(call flag,rounds,ROUNDS)

bench-frontend: | go ## server CPU per request of the common front ends with no Raft, beside a socket echo; COUNT=9 rounds
	@scripts/bench-frontend.sh

table: bin/raftrig ## write the tables and charts of README.md and docs/, and the fits of predict, from figures/
	@exec bin/raftrig sweep table -publish figures

proto: ## regenerate gateway/gatewaypb (requires protoc: Debian's protobuf-compiler)
	@command -v protoc >/dev/null || { echo "make: protoc is not on the PATH: install protobuf-compiler" >&2; exit 1; }
	@mkdir -p bin/protoc
	@GOBIN=$(CURDIR)/bin/protoc go install google.golang.org/protobuf/cmd/protoc-gen-go@v1.36.12
	@GOBIN=$(CURDIR)/bin/protoc go install google.golang.org/grpc/cmd/protoc-gen-go-grpc@v1.6.2
	@cd gateway/gatewaypb && PATH=$(CURDIR)/bin/protoc:$$PATH protoc --go_out=. --go_opt=paths=source_relative \
	  --go-grpc_out=. --go-grpc_opt=paths=source_relative gateway.proto

FORCE:
