# raft-rs behind the common front end, with no Go of its own. ../common.mk has the commands.

PRODUCT := raftrs
FRONTEND = common
LIBRARY_READS := linearizable lease local
APPLY_FRONTENDS := common
FOLLOWER_READS := $(LIBRARY_READS)
PORT ?= 8430
RAFT_PORT ?= 8431
WINDOW_WRITES = $(if $(filter stock,$(rig-profile)),256)
WINDOW_SETTINGS := max_size_per_msg (--max-size-per-msg, one entry) or max_inflight_msgs (--max-inflight, 256)

SERVER_CMD = $(SERVER_BIN) --id {id} --addr {addr} --port $(call quote,$(PORT)) --raft-port $(call quote,$(RAFT_PORT)) \
	--peers $(call quote,{peers:$(RAFT_PORT)}) --shared {shared} --workers $(call quote,$(or $(WORKERS),{cores})) $(NODE_FLAGS) $(call long-flag,profile,rig-profile) \
	--rtt-us $(rig-rtt-us) --sync-us $(rig-sync-us) \
	$(call long-flag,snapshot-every,SNAPSHOT_EVERY) $(call long-flag,keep,SNAPSHOT_EVERY) $(call split,$(SERVER_FLAGS))

LIBRARY := raft
# The tests reuse the dependencies that the server was built with.
CHECK_FLAGS := --release
CARGO ?= cargo
no-cargo = $(CARGO) is not on the PATH: install Rust, https://rustup.rs
MISSING = $(if $(shell command -v $(call quote,$(CARGO)) 2>/dev/null),$(if $(shell command -v cc),,cc is not on the PATH: install a C compiler),$(no-cargo))

include ../common.mk
include ../gateway/rust.mk
