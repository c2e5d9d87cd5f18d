# openraft: servers in Rust and a client in Go.
# ../common.mk explains the variables and has the commands, such as up, client and stop.

PRODUCT := openraft
# The ports for clients and for Raft. The distance between the two is the same on all nodes.
PORT ?= 21001
RAFT_PORT ?= 22001
FORM := init-cluster
LIBRARY_READS := linearizable lease local
APPLY_FRONTENDS := common
# rules/rules.go has the limits, and replaces {derived} with the flags that only newer servers accept.
rig-rules := openraft

# --- Starting a node ---

SERVER_CMD = $(SERVER_BIN) --id {id} --addr {addr} \
	--port $(call quote,$(PORT)) \
	--raft-port $(call quote,$(RAFT_PORT)) \
	--peers $(call quote,{peers:$(RAFT_PORT)}) \
	{derived} $(NODE_FLAGS) \
	$(call long-flag,profile,rig-profile) \
	$(call long-flag,snapshot-every,SNAPSHOT_EVERY) \
	$(call long-flag,keep,SNAPSHOT_EVERY) \
	$(if $(HEARTBEAT),--heartbeat $(call quote,$(HEARTBEAT)ms)) \
	--workers $(call quote,$(or $(WORKERS),{cores})) \
	$(call split,$(SERVER_FLAGS))

CLIENT_FLAGS = -port $(call quote,$(PORT))

# --- Building the server, with the rules of rust.mk ---

LIBRARY := openraft
CARGO ?= cargo
rust := Rust, https://rustup.rs
MISSING = $(call rig-need-command,$(CARGO),$(rust))
# The tests of the common crate run here, where its dependencies are built already.
CHECK_FLAGS := --package openraft-server --package gateway

include ../common.mk
include ../gateway/rust.mk

ifneq ($(filter 0.9.%,$(rig-version)),)
LIBRARY_READS := linearizable local
endif

.PHONY: init-cluster knobs debug-server null

null: server ## build bin/openraft-null, the common front end without Raft
	@$(call rig-install,$(BIN)/openraft-server,$(BIN)/openraft-null)

# The tests in Rust and in Go run this server, which can inject faults.
debug-server: rig-build-tests
rig-test-servers: debug-server

# --- Further commands ---

init-cluster: build ## form the cluster, or re-add nodes that lost their log
ifeq ($(rig-frontend),common)
	@echo "with FRONTEND=common the nodes form the cluster themselves"
else
	@$(CLIENT) init-cluster -hosts {peers} $(CLIENT_FLAGS)
endif

knobs: help
