# The commands that all products share. A product's Makefile sets its variables and then
# includes this file. Make builds and describes the product; package rig does the rest.
# docs/product-reference.md lists the variables and macros. Names that start with rig- are internal.

# --- Folders ---

# RIG is raftrig's folder.
RIG := $(abspath $(dir $(lastword $(MAKEFILE_LIST))))
include $(dir $(lastword $(MAKEFILE_LIST)))mk/words.mk

ifndef PRODUCT
$(error PRODUCT is not set: run make in a product's folder, or make <product>.<command> in the root)
endif

# ROOT has bin/, run/, results/ and .env. A product outside raftrig's folder is its own root.
ifneq ($(RAFTRIG_ROOT),)
ROOT := $(RAFTRIG_ROOT)
else ifneq ($(filter $(RIG)/%,$(CURDIR)),)
ROOT := $(RIG)
else
ROOT := $(CURDIR)
endif
BIN := $(ROOT)/bin
RAFTRIG := $(BIN)/raftrig

include $(RIG)/mk/raftrig.mk   # building and calling raftrig
include $(RIG)/mk/help.mk      # make help COMMAND
include $(RIG)/mk/options.mk   # .env, the profile and the round trip
include $(RIG)/mk/versions.mk  # the release that SERVER_VERSION selects
include $(RIG)/mk/recipes.mk   # macros for a product's own rules
include $(RIG)/mk/describe.mk  # the target that prints the variables for raftrig

# --- The client ---

# rig-apply-us is APPLY in microseconds, and empty without a cost.
rig-apply-us = $(filter-out 0,$(patsubst %us,%,$(patsubst %ms,%000,$(APPLY))))

# With FRONTEND=common, one client serves every library, and the nodes form the cluster themselves.
rig-chosen-frontend = $(or $(FRONTEND),$(rig-default-frontend),$(rig-apply-frontend))
rig-apply-frontend = $(if $(rig-apply-us),$(firstword $(APPLY_FRONTENDS)))
rig-common = $(and $(LIBRARY_READS),$(filter common,$(rig-chosen-frontend)))
rig-frontend = $(if $(rig-common),common,native)
rig-client = bin/$(if $(rig-common),common,$(PRODUCT))-client
rig-client-flags = $(if $(rig-common),$(rig-common-flags),$(CLIENT_FLAGS))
rig-common-flags = -product $(PRODUCT) -levels $(call quote,$(strip $(LIBRARY_READS))) -port $(call quote,$(PORT))
rig-form = $(if $(rig-common),,$(FORM))
FOLLOWER_READS ?= $(if $(rig-common),$(filter local,$(LIBRARY_READS)))

# A product without a client may describe its HTTP API instead.
rig-http := $(if $(wildcard client/*.go)$(LIBRARY_READS),,$(call rig-declared,HTTP_WRITE% HTTP_READ%))
ifneq ($(rig-http),)
include $(RIG)/mk/http.mk
endif

CLIENT_BIN := $(ROOT)/$(rig-client)
CLIENT_FILES ?= $(CLIENT_BIN)
# What the client is told of the cluster; fleet fills in the braces.
CLUSTER_FLAGS = -hosts {peers} -topology {topology} -zones {zones} -rtt {rtt} $(rig-client-flags)
# Paths in OUT, HDR_OUT, RECORD and FAULTS=@FILE count from the root.
OUT ?= results/$(PRODUCT)

# --- The servers ---

FLEET := $(BIN)/fleet
FLEET_FLAGS = -product $(PRODUCT) $(call flag,nodes,NODES)
SERVER_BIN := $(BIN)/$(PRODUCT)-server$(rig-suffix)
SERVER_FILES ?= $(SERVER_BIN)
include $(RIG)/mk/program.mk

# data is a node's data folder. A relative DATA_DIR counts from the root, and several products can share one.
data = $(if $(DATA_DIR),$(rig-data-base)$(DATA_DIR)/node{id}/$(PRODUCT),{dir}/data)
rig-data-base = $(if $(filter /% {home}%,$(firstword $(DATA_DIR))),,{root}/)

# A stock server keeps its own election timeout unless one is given.
rig-timeout = $(or $(ELECTION_TIMEOUT),$(rig-default-timeout))
rig-default-timeout = $(if $(rig-stock),,2s)

# rig-groups is empty with one Raft group.
rig-groups = $(filter-out 1,$(RAFT_GROUPS))

# Every server gets these flags. fleet drops --voters unless the cluster has spares.
NODE_FLAGS = --voters {voters} \
	--durable $(call quote,$(or $(DURABLE),memory)) \
	$(call long-flag,election-timeout,rig-timeout) \
	$(if $(filter-out memory,$(DURABLE)),--data $(call quote,$(data))) \
	$(if $(rig-groups),--raft-groups $(call quote,$(rig-groups))) \
	$(call long-flag,apply-us,rig-apply-us) \
	$(if $(rig-common),--frontend common)

# --- Building ---

.PHONY: build buildable measurer asker programs server check cold missing lacking
.PHONY: rig-tools rig-notice rig-prebuild rig-test-servers

# build fails if this host cannot build the server, and buildable skips the server.
build: | lacking
build: programs known server
buildable: programs $(if $(MISSING),,server)
	@$(if $(MISSING),echo $(call quote,SKIP the $(PRODUCT) server: $(MISSING)) $(rig-aside))

# Measuring requires no server on this host, because the cluster may already be running.
measurer: rig-notice programs known $(if $(MISSING)$(ENDPOINTS),,server)

# The server is checked together with the programs where it can be, so that go is asked once.
build buildable measurer: rig-also = $(rig-built-server)
programs:
	@$(call go-programs-also,bin/raftrig bin/fleet $(rig-client) $(PROGRAMS))
$(FLEET):
	@$(call go-programs,bin/fleet)

# A command that measures nothing builds only what is absent.
asker: rig-tools
	@[ -x $(CLIENT_BIN) ] || $(call go-programs,$(rig-client) $(PROGRAMS))
rig-tools:
	@[ -x $(RAFTRIG) ] && [ -x $(FLEET) ] || $(call go-programs,bin/raftrig bin/fleet)

# A product adds the recipes of these. rig-prebuild compiles what check requires, and
# rig-test-servers the further servers that the product's cluster tests start.
server: | lacking
check:
rig-prebuild:
rig-test-servers:

# These report MISSING: as an answer, as an error, and as a warning unless the cluster is an existing one.
rig-no-server = $(call quote,no $(PRODUCT) server: $(MISSING))
rig-warn = $(if $(ENDPOINTS)$(call on,FOREIGN),,echo $(rig-no-server) >&2)
missing:
	@$(if $(MISSING),echo $(rig-no-server))
lacking:
	@$(if $(MISSING),echo make: $(rig-no-server) >&2; exit 1)
rig-notice:
	@$(if $(MISSING),$(rig-warn))

cold:
	@echo $(rig-cold-time)

# --- Running ---

.DEFAULT_GOAL := help
# Even with make -j, a restart stops first and then starts.
.NOTPARALLEL:

# Each command is one call of raftrig. The prerequisites are those of rig/steps.go; a product may add its own.
STEPS := help known push start up stop clean clean-memory status leader transfer-leader signal logs \
	client diagnose verify conformance pull lacks sweep edge ab tune agree stall faults power timeline
.PHONY: $(STEPS) restart
known conformance: programs
diagnose: $(if $(filter command,$(origin LOGS)),rig-tools,programs)
push stall faults: build
start: push
up: $(if $(rig-form),push,start)
restart: again = RAFTRIG_AGAIN=1
restart: stop start
help stop clean clean-memory signal logs pull timeline: rig-tools
status leader transfer-leader verify lacks: asker
client sweep edge ab tune agree: measurer
power: known buildable
$(STEPS):
	@$(call rig-step,$@,$(again))

# The fleet's commands work in a product's folder too. .DEFAULT is the recipe of targets that have
# no rule, so a Makefile keeps its own targets of these names.
rig-fleet-goals := $(filter plan deploy extend env destroy node-rtt,$(MAKECMDGOALS))
ifneq ($(rig-fleet-goals),)
.DEFAULT:
	@$(if $(filter $(rig-fleet-goals),$@),,echo $(call quote,make: no rule to make target $@) >&2; exit 2)
	@$(call go-programs,bin/raftrig)
	@$(call rig-step,-home $(RIG) $(call quote,$@))
endif
