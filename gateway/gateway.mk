# The variables that the products behind the gateway share. A product sets PRODUCT,
# PORT (clients, gRPC) and RAFT_PORT (nodes among themselves), and what is its
# own in SERVER_FLAGS_OWN, before it includes this.

CLIENT_FLAGS = -port $(call quote,$(PORT))
FOLLOWER_READS ?= $(filter local,$(or $(LIBRARY_READS),local))
LOG_FLAGS = $(call flag,snapshot-threshold,SNAPSHOT_EVERY) $(call flag,snapshot-trailing,SNAPSHOT_EVERY)
SERVER_CMD = $(SERVER_BIN) -id {id} -addr {addr} -port $(call quote,$(PORT)) -raft-port $(call quote,$(RAFT_PORT)) \
	-peers $(call quote,{peers:$(RAFT_PORT)}) -shared={shared} $(NODE_FLAGS) $(call flag,profile,rig-profile) $(LOG_FLAGS) \
	$(rig-verbose) $(SERVER_FLAGS_OWN) $(call split,$(SERVER_FLAGS))
# Any other server may have been built against a release that lacks the flag.
rig-verbose = $(if $(and $(call on,UNTIMED),$(wildcard builtin.mk),$(filter file,$(origin SERVER_BIN))),-verbose)

include $(dir $(lastword $(MAKEFILE_LIST)))../common.mk

# build-with,FILE,COMMAND[,CHECK] builds the server with a copy of go.mod, $mod, which COMMAND writes.
build-with = dir=$(1).build; mod=$$dir/go.mod; $(call rig-lock,"$$dir") && cd $(RIG) && export GOWORK=off && { $(2); } && \
	$(call rig-go-install,-modfile $$mod ./$(PRODUCT)/server,$(1),$(3))
get-module = $(call rig-go-fetch,go get -modfile $$mod $(call quote,$(1)))
write-module = cat go.mod >$$mod && cat go.sum >$$dir/go.sum $(if $(rig-version),&& $(call get-module,$(LIBRARY)@$(rig-go-version)))
# go get uses the network, so a release keeps its copy until raftrig's go.mod changes.
keep-module = cmp -s go.mod $$dir/base.mod || { rm -f $$dir/base.mod && $(write-module) && $(BUILDING) && cat go.mod >$$dir/base.mod; }
MISSING ?= $(if $(rig-version)$(OF),$(rig-lacks-go))

server:
	@$(if $(rig-version),$(call build-with,$(BIN)/$(PRODUCT)-server$(rig-suffix),$(keep-module),$(call rig-go-linked,$(LIBRARY),$(rig-go-version))),$(call go-programs,bin/$(PRODUCT)-server))

# variant builds the server with another library, OF=VERSION, MODULE@VERSION or a folder,
# and says by which variable nodes are started with it. LIBRARY is whose version it is.
change-module = if [ -d $(call quote,$(OF)) ]; then go mod edit -replace "$$(cd $(call quote,$(OF)) && go list -m)"=$(call quote,$(OF)) $$mod; \
	else $(call get-module,$(if $(findstring @,$(OF)),$(OF),$(LIBRARY)@$(call rig-with-v,$(OF)))); fi
VARIANT = $(BIN)/$(PRODUCT)-server-$(call quote,$(AS))
.PHONY: variant
variant: programs | lacking
	@exec >&2; $(call build-with,$(VARIANT),$(write-module) && $(change-module))
	@echo SERVER_BIN=$(VARIANT)
