# braft: servers in C++, built on an installed brpc and braft, and a client in Go.
# ../common.mk explains the variables and has the commands, such as up, client and stop.

PRODUCT := braft
PORT ?= 8300
RAFT_PORT ?= 8301
LIBRARY_READS := linearizable lease local
APPLY_FRONTENDS := common
NO_LEARNERS := 1
LEFT := /dev/shm/raftrig-braft-node{id}
# rules/rules.go has the limits, and replaces {derived} with a pipeline that suits the round trip.
rig-rules := braft

# --- Several Raft groups, which only the common front end serves ---

MAX_GROUPS := 4096
GROUP_KIB := 128
GROUP_FILES := 4
GROUP_DESIGN := Groups share connections, worker threads and a store for votes; \
	each has its own log, syncs, timers and heartbeats.
rig-default-frontend = $(if $(filter-out 1,$(RAFT_GROUPS)),common)
no-groups = $(if $(rig-common),,its native front end runs one Raft group: omit FRONTEND=native or RAFT_GROUPS)
UNSUPPORTED = $(if $(rig-groups),$(no-groups))

# --- Starting a node ---

# BRAFT_SERVER is a server that was built elsewhere, possibly before the optional flags existed.
SERVER = $(or $(call rig-from-root,BRAFT_SERVER),$(SERVER_BIN))
SERVER_FILES = $(call quote,$(SERVER))

# Without the common front end, brpc serves clients and peers on one port.
peer-port = $(if $(rig-common),$(RAFT_PORT),$(PORT))

SERVER_CMD = $(call quote,$(SERVER)) -id {id} -addr {addr} \
	-port $(call quote,$(PORT)) \
	-peers $(call quote,{peers:$(peer-port)}) \
	-memory $(LEFT) \
	$(if $(rig-common),-raft_port $(call quote,$(RAFT_PORT)) -shared={shared}) \
	$(if $(rig-stock),-profile stock) \
	$(NODE_FLAGS) $(KNOB_FLAGS) $(call split,$(SERVER_FLAGS))

KNOB_FLAGS = {derived} \
	$(call flag,pipeline,PIPELINE) \
	$(call flag,max_entries_size,MAX_ENTRIES_SIZE) \
	$(call flag,apply_batch,APPLY_BATCH) \
	$(if $(CACHE),-append_entries_cache=$(call boolean,CACHE)) \
	$(call flag,snapshot_interval,SNAPSHOT_INTERVAL) \
	$(call flag,threads,THREADS_SERVER) \
	$(if $(LEASE),-lease=$(call boolean,LEASE))

CLIENT_FLAGS = -port $(call quote,$(PORT)) $(call flag,workload,WORKLOAD)

# --- What the build requires. Each need is a message, or empty if this host meets it. ---

MISSING = $(if $(BRAFT_SERVER),$(call rig-need-file,BRAFT_SERVER),$(need-to-build))
need-to-build = $(or $(need-libraries),$(call rig-need-command,cmake,cmake))

# A toolchain file knows where the libraries and compilers are.
TOOLCHAIN = $(call rig-from-root,CMAKE_TOOLCHAIN_FILE)
need-libraries = $(if $(TOOLCHAIN),$(call rig-need-file,CMAKE_TOOLCHAIN_FILE),$(need-installed))
need-installed = $(or \
	$(call need-header,brpc,server.h), \
	$(call need-header,braft,raft.h), \
	$(call rig-need-command,c++,g++), \
	$(call rig-need-command,protoc,protobuf-compiler))

need-header = $(if $(wildcard $(addsuffix /include/$(1)/$(2),$(BRAFT_PREFIX) /usr/local /usr)),,$(no-header))
no-header = BRAFT_PREFIX has to hold brpc 1.11.0 to 1.15.0 and the braft that was built with it, and \
	$(if $(BRAFT_PREFIX),$(BRAFT_PREFIX) has no $(1),is not set): \
	braft/README.md says how; or set BRAFT_SERVER to a server that is built

include ../common.mk

.PHONY: findings variant null check-front stats knobs

# --- Building the server ---

CMAKE_DIR := $(BIN)/braft-build
WITH_TOOLCHAIN = $(if $(TOOLCHAIN),$(call quote,-DCMAKE_TOOLCHAIN_FILE=$(TOOLCHAIN)))
CMAKE_FLAGS = -DCMAKE_PREFIX_PATH=$(call quote,$(BRAFT_PREFIX)) $(WITH_TOOLCHAIN) \
	-DBRAFT_VERSION=$(call quote,$(BRAFT_VERSION)) \
	-DCMAKE_RUNTIME_OUTPUT_DIRECTORY=$(call quote,$(BIN)) \
	-DCMAKE_RULE_MESSAGES=OFF -DCMAKE_TARGET_MESSAGES=OFF

# The build starts afresh when its flags change, because CMake's cache would keep the old libraries.
server: ## build the server alone
ifndef BRAFT_SERVER
	@$(call rig-ours,$(BIN)/braft-server)
	@echo $(CMAKE_FLAGS) | cmp -s - $(CMAKE_DIR)/flags && ! $(call rig-backdated,$(BIN)/braft-server,server) || \
	  { rm -rf $(CMAKE_DIR) && mkdir -p $(CMAKE_DIR) && echo $(CMAKE_FLAGS) >$(CMAKE_DIR)/flags; }
	@$(call newer,$(SERVER_BIN),server $(CMAKE_DIR)/CMakeCache.txt)
	@cmake -S server -B $(CMAKE_DIR) --log-level=WARNING $(CMAKE_FLAGS) >/dev/null
	@$(MAKE) --no-print-directory -s -C $(CMAKE_DIR) braft-server >&2
endif

check: server findings ## the server's own tests
ifeq ($(BRAFT_SERVER),)
	@$(MAKE) --no-print-directory -s -C $(CMAKE_DIR) server_test faulty-server
	@$(CMAKE_DIR)/server_test
endif

findings: server ## show braft's stale vote with the library alone
	@$(MAKE) --no-print-directory -s -C $(CMAKE_DIR) stale_vote
	@$(CMAKE_DIR)/stale_vote

# For ab, variant builds with the brpc and braft in the folder OF, and prints the option that selects the result.
VARIANT = $(call quote,$(BIN)/braft-variant-$(AS))
variant: programs
	@cmake -S server -B $(VARIANT) --log-level=WARNING $(call quote,-DCMAKE_PREFIX_PATH=$(OF)) $(WITH_TOOLCHAIN) >&2
	@$(MAKE) --no-print-directory -s -C $(VARIANT) braft-server >&2
	@echo BRAFT_SERVER=$(VARIANT)/braft-server

# --- The common front end alone, which requires only a C++ compiler ---

front-dir := $(BIN)/braft-front
front-parts := calls connection leaders listener protocol requests server spans store table
front-objects := $(patsubst %,$(front-dir)/%.o,$(front-parts))
front-cxx = $(CXX) -std=c++23 -pthread -Wall -Wextra -Werror
vpath %.cc server/front server
$(front-dir)/%.o: %.cc $(wildcard server/front/*.h server/requests.h server/expect.h)
	@mkdir -p $(@D) && $(front-cxx) $(if $(filter front_test,$*),-O0,-O2) $(CXXFLAGS) -c -o $@ $<
$(BIN)/braft-null: $(front-dir)/null_main.o $(front-objects)
	@$(call rig-ours,$@) && $(front-cxx) $(CXXFLAGS) -o $@ $^
$(front-dir)/front_test: $(front-dir)/front_test.o $(front-objects)
	@$(front-cxx) $(CXXFLAGS) -o $@ $^

null: $(BIN)/braft-null ## build bin/braft-null, the common front end without Raft
	@:

check-front: $(front-dir)/front_test ## test the common front end
	@$<

# --- Further commands ---

# Each node's own host fetches the page, because a fleet admits only ssh from outside.
stats: $(FLEET) ## print each node's brpc Raft status page
	@$(FLEET) exec -nodes all $(FLEET_FLAGS) -- curl -sS --max-time 5 $(call quote,http://{addr:$(peer-port)}/raft_stat)

knobs: help
