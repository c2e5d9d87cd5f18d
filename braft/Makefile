# braft: servers in C++, built on an installed brpc and braft, and a client
# in Go. The variables; ../common.mk has the verbs.

PRODUCT := braft
PORT ?= 8300
RAFT_PORT ?= 8301
LIBRARY_READS := linearizable lease local
NO_LEARNERS := 1
# Natively, brpc serves clients and peers on one port.
peer-port = $(if $(filter common,$(rig-frontend)),$(RAFT_PORT),$(PORT))

LEFT := /dev/shm/raftrig-braft-node{id}
# A tuned pipeline has one append per 2 ms of round trip, from the server's default of 4 up to 64.
distant-pipeline = $(if $(filter stock,$(rig-profile)),,$(if $(EMULATION)$(NODE_RTT),$(shell \
	n=$$(($(rig-rtt-us) / 2000)); [ $$n -le 4 ] || echo $$((n < 64 ? n : 64)))))
pipeline = $(or $(PIPELINE),$(distant-pipeline))
WINDOW_WRITES = $(or $(MAX_ENTRIES_SIZE),$(if $(filter stock,$(rig-profile)),1024))
WINDOW_SETTINGS := raft_max_entries_size (MAX_ENTRIES_SIZE)
# braft's 200 ms to connect must cover one round trip.
UNSUPPORTED = $(if $(EMULATION)$(NODE_RTT),$(if $(findstring connect_timeout_ms,$(subst -,_,$(SERVER_FLAGS))),,$(shell [ $(rig-rtt-us) -lt 200000 ] || \
	echo 'the round trip exceeds raft_rpc_channel_connect_timeout_ms, 200 ms; raise it in SERVER_FLAGS')))
KNOB_FLAGS = $(call flag,pipeline,pipeline) $(call flag,max_entries_size,MAX_ENTRIES_SIZE) \
	$(call flag,apply_batch,APPLY_BATCH) $(if $(CACHE),-append_entries_cache=$(call boolean,CACHE)) \
	$(call flag,snapshot_interval,SNAPSHOT_INTERVAL) $(call flag,threads,THREADS_SERVER) \
	$(if $(LEASE),-lease=$(call boolean,LEASE))
# BRAFT_SERVER is a server that was built elsewhere; a relative path counts from
# the root.
SERVER = $(if $(BRAFT_SERVER),$(if $(filter /%,$(BRAFT_SERVER)),,$(ROOT)/)$(BRAFT_SERVER),$(SERVER_BIN))
# A BRAFT_SERVER may be older than these flags, so it gets only those that are asked for.
own-flags = $(if $(filter common,$(rig-frontend)),-raft_port $(call quote,$(RAFT_PORT)) -shared={shared}) \
	$(if $(filter stock,$(rig-profile)),-profile stock)
SERVER_CMD = $(call quote,$(SERVER)) -id {id} -addr {addr} -port $(call quote,$(PORT)) -peers $(call quote,{peers:$(peer-port)}) \
	-memory $(LEFT) $(own-flags) $(NODE_FLAGS) $(KNOB_FLAGS) $(call split,$(SERVER_FLAGS))
SERVER_FILES = $(call quote,$(SERVER))
CLIENT_FLAGS = -port $(call quote,$(PORT)) $(call flag,workload,WORKLOAD)

# A toolchain file knows by itself where brpc and braft are; a relative path counts from
# the root too.
TOOLCHAIN = $(if $(CMAKE_TOOLCHAIN_FILE),$(if $(filter /%,$(CMAKE_TOOLCHAIN_FILE)),,$(ROOT)/)$(CMAKE_TOOLCHAIN_FILE))
WITH_TOOLCHAIN = $(if $(TOOLCHAIN),$(call quote,-DCMAKE_TOOLCHAIN_FILE=$(TOOLCHAIN)))
no-command = $(if $(shell command -v $(1)),,$(1) is not on the PATH: install $(2))
no-header = $(if $(wildcard $(addsuffix /include/$(1),$(BRAFT_PREFIX) /usr/local /usr)),,$(strip \
	BRAFT_PREFIX has to hold brpc 1.11.0 to 1.15.0 and the braft that was built with it, and \
	$(if $(BRAFT_PREFIX),$(BRAFT_PREFIX) has no $(2),is not set): braft/README.md says how; or set BRAFT_SERVER to a server that is built))
MISSING = $(if $(BRAFT_SERVER),$(if $(wildcard $(SERVER)),,BRAFT_SERVER=$(BRAFT_SERVER): there is no such file),$(or \
	$(if $(TOOLCHAIN),$(if $(wildcard $(TOOLCHAIN)),,CMAKE_TOOLCHAIN_FILE=$(CMAKE_TOOLCHAIN_FILE): there is no such file),$(or \
	$(call no-header,brpc/server.h,brpc),$(call no-header,braft/raft.h,braft),\
	$(call no-command,c++,g++),$(call no-command,protoc,protobuf-compiler))),$(call no-command,cmake,cmake)))

include ../common.mk

CMAKE_DIR := $(BIN)/braft-build
CMAKE_FLAGS = -DCMAKE_PREFIX_PATH=$(call quote,$(BRAFT_PREFIX)) $(WITH_TOOLCHAIN) -DBRAFT_VERSION=$(call quote,$(BRAFT_VERSION)) \
	-DCMAKE_RUNTIME_OUTPUT_DIRECTORY=$(call quote,$(BIN)) -DCMAKE_RULE_MESSAGES=OFF -DCMAKE_TARGET_MESSAGES=OFF

.PHONY: null check-front stats knobs

server: ## build the server alone
# What cmake has found with other flags would stay in its cache.
ifndef BRAFT_SERVER
	@$(call rig-ours,$(BIN)/braft-server)
	@echo $(CMAKE_FLAGS) | cmp -s - $(CMAKE_DIR)/flags || \
	  { rm -rf $(CMAKE_DIR) && mkdir -p $(CMAKE_DIR) && echo $(CMAKE_FLAGS) >$(CMAKE_DIR)/flags; }
	@$(call newer,$(SERVER_BIN),server $(CMAKE_DIR)/CMakeCache.txt)
	@cmake -S server -B $(CMAKE_DIR) --log-level=WARNING $(CMAKE_FLAGS) >/dev/null
	@$(MAKE) --no-print-directory -s -C $(CMAKE_DIR) braft-server >&2
endif

check: server ## the server's own tests
	@$(if $(BRAFT_SERVER),,$(MAKE) --no-print-directory -s -C $(CMAKE_DIR) server_test faulty-server && $(CMAKE_DIR)/server_test)

# The common front end needs only a C++ compiler.
front-dir := $(BIN)/braft-front
front-objects := $(patsubst %,$(front-dir)/%.o,calls connection listener protocol requests server store table)
front-cxx = $(CXX) -std=c++17 -pthread -Wall -Wextra -Werror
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

stats: $(FLEET) ## print each node's brpc Raft status page
	@for node in $$($(FLEET) hosts $(FLEET_FLAGS) -port $(call quote,$(peer-port)) | tr , ' '); do \
	  echo "http://$$node/raft_stat"; \
	  if command -v curl >/dev/null; then curl -sS --max-time 5 "http://$$node/raft_stat"; fi; done

knobs: help

# variant builds the server with the brpc and braft that are installed in the folder OF,
# and says by which variable nodes are started with it.
VARIANT = $(call quote,$(BIN)/braft-variant-$(AS))
.PHONY: variant
variant: programs
	@cmake -S server -B $(VARIANT) --log-level=WARNING $(call quote,-DCMAKE_PREFIX_PATH=$(OF)) $(WITH_TOOLCHAIN) >&2
	@$(MAKE) --no-print-directory -s -C $(VARIANT) braft-server >&2
	@echo BRAFT_SERVER=$(VARIANT)/braft-server
