# openraft: servers in Rust and a client in Go. The variables, and the step
# that makes a cluster of nodes; ../common.mk has the verbs.

PRODUCT := openraft
# Clients and Raft. The distance between the two is the same on all nodes.
PORT ?= 21001
RAFT_PORT ?= 22001
FORM := init-cluster
LIBRARY_READS := linearizable local
WINDOW_WRITES = $(if $(filter stock,$(rig-profile)),300,16384)
WINDOW_SETTINGS := max_payload_entries (--max-payload)

SERVER_CMD = $(SERVER_BIN) --id {id} --addr {addr} --port $(call quote,$(PORT)) \
	--raft-port $(call quote,$(RAFT_PORT)) --peers $(call quote,{peers:$(RAFT_PORT)}) $(shared-flag) $(NODE_FLAGS) $(call long-flag,profile,rig-profile) \
	$(if $(SNAPSHOT_EVERY),--snapshot-every $(call quote,$(SNAPSHOT_EVERY)) --keep $(call quote,$(SNAPSHOT_EVERY))) \
	$(if $(HEARTBEAT),--heartbeat $(call quote,$(HEARTBEAT)ms)) --workers $(call quote,$(or $(WORKERS),{cores})) $(call split,$(SERVER_FLAGS))
# A given SERVER_BIN may be from a release without --shared.
shared-flag = $(if $(and $(filter-out file,$(origin SERVER_BIN)),$(shell help=$$($(call quote,$(SERVER_BIN)) --help 2>/dev/null) && \
	case $$help in (*--shared*) ;; (*) echo old ;; esac)),,--shared {shared})
CLIENT_FLAGS = -port $(call quote,$(PORT))

# An append times out after one heartbeat interval, which server/src/cli.rs derives in the same way.
UNSUPPORTED = $(if $(EMULATION)$(NODE_RTT),$(if $(findstring --heartbeat,$(SERVER_FLAGS))$(findstring --election-timeout,$(SERVER_FLAGS)),,$(shell \
	awk $(call quote,$(too-distant)) $(foreach v,rig-rtt-us rig-sync-us rig-profile HEARTBEAT ELECTION_TIMEOUT,$(call quote,$($(v)))))))
too-distant = BEGIN { need = (ARGV[1] + ARGV[2]) / 1000; \
	election = ARGV[5] == "" ? 2000 : ARGV[5] * (ARGV[5] ~ /ms/ ? 1 : ARGV[5] ~ /m/ ? 60000 : 1000); \
	limit = ARGV[4] != "" ? ARGV[4] + 0 : ARGV[3] != "stock" ? election / 10 : election < 300 ? election / 6 : 50; \
	if (limit > 0 && need >= limit) printf "an append takes %g ms and times out after heartbeat_interval, %g ms; raise HEARTBEAT, and ELECTION_TIMEOUT to at least 6 times that", need, limit }

LIBRARY := openraft
# The tests of the common crate run here, where its dependencies are built already.
CHECK_FLAGS := --package openraft-server --package gateway
CARGO ?= cargo
MISSING = $(if $(shell command -v $(call quote,$(CARGO)) 2>/dev/null),,$(CARGO) is not on the PATH: install Rust, https://rustup.rs)

include ../common.mk
include ../gateway/rust.mk

.PHONY: init-cluster knobs debug-server null

null: server ## build bin/openraft-null, the common front end without Raft
	@$(call rig-install,$(BIN)/openraft-server,$(BIN)/openraft-null)

# The server that the tests of both languages run: it has faults on demand.
debug-server: rig-build-tests
rig-test-servers: debug-server

init-cluster: build ## form the cluster, or re-add nodes that lost their log
	@$(if $(rig-common),echo "with FRONTEND=common the nodes form the cluster themselves",$(CLIENT) init-cluster -hosts {peers} $(CLIENT_FLAGS))

knobs: help
