# The variables that the products behind the gateway share. A product sets PRODUCT,
# PORT (clients, gRPC) and RAFT_PORT (nodes among themselves), and what is its
# own in SERVER_FLAGS_OWN, before it includes this.

CLIENT_FLAGS = -port $(call quote,$(PORT))
FOLLOWER_READS ?= $(filter local,$(or $(LIBRARY_READS),local))
APPLY_FRONTENDS ?= native common
LOG_FLAGS = $(call flag,snapshot-threshold,SNAPSHOT_EVERY) $(call flag,snapshot-trailing,SNAPSHOT_EVERY)
SERVER_CMD = $(SERVER_BIN) -id {id} -addr {addr} \
	-port $(call quote,$(PORT)) \
	-raft-port $(call quote,$(RAFT_PORT)) \
	-peers $(call quote,{peers:$(RAFT_PORT)}) \
	-shared={shared} $(NODE_FLAGS) \
	$(call flag,profile,rig-profile) \
	$(LOG_FLAGS) $(rig-verbose) $(SERVER_FLAGS_OWN) $(call split,$(SERVER_FLAGS))
# Only a built-in server gets -verbose. Any other may have been built against a release that lacks the flag.
rig-verbose = $(and $(call on,UNTIMED),$(wildcard builtin.mk),$(filter file,$(origin SERVER_BIN)),-verbose)

include $(dir $(lastword $(MAKEFILE_LIST)))../common.mk

MISSING ?= $(if $(rig-version)$(OF),$(rig-lacks-go))

ifeq ($(rig-version),)
rig-go-server := bin/$(PRODUCT)-server
server:
	@$(call go-programs,$(rig-go-server))
else
server:
	@$(rig-build-server) adapter $(BIN)/$(PRODUCT)-server$(rig-suffix) $(call quote,$(LIBRARY)) $(rig-version)
endif

# For ab, variant builds with another LIBRARY, and prints the option that selects the result.
# OF is a version, MODULE@VERSION or a folder.
VARIANT = $(BIN)/$(PRODUCT)-server-$(call quote,$(AS))
.PHONY: variant
variant: programs | lacking
	@$(rig-build-server) adapter-variant $(VARIANT) $(call quote,$(LIBRARY)) '$(rig-version)' $(call quote,$(OF)) >&2
	@echo SERVER_BIN=$(VARIANT)
