# The commands that all products share. A product's Makefile sets its variables and then
# includes this file. Make builds and describes the product; package rig does the rest.
#
#   PRODUCT      its name: run/PRODUCT, results/PRODUCT
#   SERVER_CMD   what starts a node, with the placeholders of docs/server-config.md; has $(NODE_FLAGS)
#   SERVER_ENV.NAME, SERVER_WORKDIR  a node's environment and working directory, with such placeholders
#   SERVER_CONFIG a file with such placeholders, which each node gets as {config}
#   SERVER_ELECTION_TIMEOUT, PRE_VOTE  what is in effect on a server that does not report it
#   SERVER_PROGRAM, DURABILITIES and the like describe an unmodified server; see program.mk
#   HTTP_WRITE, HTTP_READ.LEVEL and the like describe its HTTP API; see http.mk
#   CLIENT_FLAGS flags of the product's own client
#   LIBRARY_READS the read levels of a library whose server has the common front end
#                (docs/frontend.md); the first is the default. Set it before the include
#   FOLLOWER_READS the read levels that followers serve; by default local on the common front end
#   server       a rule that builds the server
#   MISSING      what this host lacks to build the server, in one line
#   UNSUPPORTED  why the product cannot run with the given PROFILE, DURABLE or other options;
#                comparisons then report n/a
#   PROGRAMS     Go programs of the product beside bin/PRODUCT-client
#   check        a rule that runs the server's own tests
#   SERVER_FILES what a node needs of the root's files; by default bin/PRODUCT-server
#   CLIENT_FILES the same for the client's host; by default bin/PRODUCT-client
#   FORM         the client's command that forms a cluster of started nodes, if one is needed
#   LEFT         what a killed node leaves on its host outside its run directory
#   AFTER_STOP   a command to run on each node's host after the node has stopped
#   COLD         how long servers are slow after their start, as with a JIT; by default 1s
#   FIXED_MEMBERS 1 if the cluster cannot add or remove members
#   NO_RETURN     1 if a removed node must never start again
#   NO_LEARNERS  1 if it can, but has no non-voting members
#   WINDOW_WRITES the most writes that it replicates per round trip with the given options
#   WINDOW_SETTINGS the settings behind that; a run that fills the window names them
#   SHM_MIB      the free MiB of /dev/shm that a start needs, as terms to add: 256 or 128/node
#   START_FLAGS  further flags of fleet start
#   START_NOTE   a line to print at each start
#   BESIDE       the name of a process that runs on the client's host while the nodes do
#   BESIDE_CMD   its command, optionally followed by -- and one that waits until it is ready
#   BESIDE_LEFT  what it leaves behind

# Names that start with rig- are internal.

# RIG is raftrig's folder. ROOT has bin/, run/, results/ and .env. It is RIG, except for a
# product in another repository and for an installed raftrig.
RIG := $(abspath $(dir $(lastword $(MAKEFILE_LIST))))
ROOT := $(or $(RAFTRIG_ROOT),$(if $(filter $(RIG)/%,$(CURDIR)),$(RIG),$(CURDIR)))
include $(dir $(lastword $(MAKEFILE_LIST)))words.mk

ifndef PRODUCT
$(error PRODUCT is not set: run make in a product's folder, or make <product>.<command> in the root)
endif

BIN := $(ROOT)/bin
RAFTRIG := $(BIN)/raftrig
# A product that includes an installation's common.mk may be run by make alone, in a new root.
$(if $(wildcard $(RIG)/VERSION),$(if $(realpath $(RAFTRIG)),,$(shell $(RIG)/bin/raftrig make -root $(ROOT) link)))
# INSTALLED is the installation whose prebuilt programs BIN links to, if any.
INSTALLED := $(patsubst %/VERSION,%,$(realpath $(dir $(realpath $(RAFTRIG)))../VERSION))

# go-programs,TARGETS has the root build them, because only go knows what is up to date:
# raftrig's own programs, and what is in this folder's client/ and server/.
rig-unbuilt = $(if $(INSTALLED),$(foreach p,$(1),$(if $(wildcard $(INSTALLED)/$(p)),,$(p))),$(1))
go-programs = $(if $(strip $(rig-unbuilt)),$(MAKE) --no-print-directory -s -C $(RIG) FROM=$(CURDIR) INTO=$(ROOT)/ FLEET_ARCH=$(call quote,$(FLEET_ARCH)) $(rig-unbuilt),:)

TO_RAFTRIG = $(RAFTRIG) make -root $(ROOT) -folder $(CURDIR)
# rig-step,COMMAND[,OPTIONS] is a recipe. No shell stays between make and raftrig: a signal to
# make has to reach it, so that it stops what it has started.
rig-step = exec $(TO_RAFTRIG) -goals $(call quote,$(MAKECMDGOALS)) $(1) $(OPTIONS_GIVEN) $(2)

# raftrig is the only parser of .env. The second file exists inside bin/fleet alone.
ifneq ($(strip $(if $(wildcard $(ROOT)/.env/.),,$(file <$(ROOT)/.env))$(file <$(ROOT)/run/.env)),)
rig-hash := \#
$(eval $(subst $(shell printf '\037'),$(rig-newline),$(shell [ -x $(RAFTRIG) ] || MAKEFLAGS= $(call go-programs,bin/raftrig) >&2; \
	$(TO_RAFTRIG) dotenv || echo 'rig-env-error = .env could not be read')))
$(if $(rig-env-error),$(error $(rig-env-error)))
endif

# rig-choice,VARIABLE,WORDS ignores other words from the environment, where the name may
# have another meaning.
rig-choice = $(if $(filter environment,$(origin $(1))),$(filter $(2),$($(1))),$($(1)))
# rig-profile is stock, tuned or empty. rig-frontend is common or native.
rig-profile = $(call rig-choice,PROFILE,stock tuned)
rig-common = $(and $(LIBRARY_READS),$(filter common,$(FRONTEND)))
rig-frontend = $(if $(rig-common),common,native)
rig-client = bin/$(if $(rig-common),common,$(PRODUCT))-client
rig-client-flags = $(if $(rig-common),-product $(PRODUCT) -levels $(call quote,$(strip $(LIBRARY_READS))) -port $(call quote,$(PORT)),$(CLIENT_FLAGS))
FOLLOWER_READS ?= $(if $(rig-common),$(filter local,$(LIBRARY_READS)))
rig-form = $(if $(rig-common),,$(FORM))

include $(dir $(lastword $(MAKEFILE_LIST)))versions.mk

# rig-declared,PATTERNS are the variables of those names that a Makefile or the command line sets.
rig-declared = $(strip $(foreach v,$(filter $(1),$(.VARIABLES)),$(if $(filter file override command,$(origin $(v))),$(v))))
# rig-unread,PATTERNS omits those that the Makefile reads itself: it may be older than our use of the name.
rig-unread = $(foreach v,$(rig-declared),$(if $(findstring $$($(v)),$(rig-makefile-words))$(findstring $${$(v)},$(rig-makefile-words)),,$(v)))
# rig-http is not empty if the Makefile describes an HTTP API instead of having a client.
rig-http := $(if $(wildcard client/*.go)$(LIBRARY_READS),,$(call rig-declared,HTTP_WRITE% HTTP_READ%))
# An included file adds to rig-fields what rig-describe is to print.
rig-fields =
ifneq ($(rig-http),)
include $(RIG)/http.mk
endif

FLEET := $(BIN)/fleet
FLEET_FLAGS = -product $(PRODUCT) $(call flag,nodes,NODES)
SWEEP := $(BIN)/sweep
CLIENT_BIN := $(ROOT)/$(rig-client)
SERVER_BIN := $(BIN)/$(PRODUCT)-server$(rig-suffix)
SERVER_FILES ?= $(SERVER_BIN)
CLIENT_FILES ?= $(CLIENT_BIN)
include $(RIG)/program.mk
# Paths in OUT, HDR_OUT, RECORD and FAULTS=@FILE count from the root.
OUT ?= results/$(PRODUCT)

# Every server gets its durability, data folder and election timeout in the same words. A
# relative DATA_DIR counts from the root, and several products can share one.
data = $(if $(DATA_DIR),$(if $(filter /% {home}%,$(firstword $(DATA_DIR))),,{root}/)$(DATA_DIR)/node{id}/$(PRODUCT),{dir}/data)
# A stock server keeps its own election timeout unless one is given. fleet drops --voters
# unless the cluster has spares.
rig-election = $(if $(filter stock,$(rig-profile)),$(call long-flag,election-timeout,ELECTION_TIMEOUT),--election-timeout $(call quote,$(or $(ELECTION_TIMEOUT),2s)))
NODE_FLAGS = --voters {voters} --durable $(call quote,$(or $(DURABLE),memory)) $(rig-election) \
	$(if $(filter-out memory,$(DURABLE)),--data $(call quote,$(data))) $(if $(rig-common),--frontend common)

# What the client is told of the cluster; fleet fills in the braces.
CLUSTER_FLAGS = -hosts {peers} -topology {topology} -zones {zones} -rtt {rtt} $(rig-client-flags)

# rig-has-flag,NAMES is not empty if SERVER_FLAGS has one of these flags. They may put the nodes' data
# elsewhere (rig-moved-data), or replace the effect of options (rig-ignored).
rig-has-flag = $(filter $(foreach n,$(1),-$(n) --$(n) -$(n)=% --$(n)=%),$(SERVER_FLAGS))
rig-moved-data ?= $(call rig-has-flag,data)
# SERVER_FLAGS may change the window.
rig-window-flags = $(if $(SERVER_FLAGS),,$(if $(WINDOW_WRITES),$(call flag,window-writes,WINDOW_WRITES) $(call flag,window-settings,WINDOW_SETTINGS)))

# What a start keeps for the client (rig/declared.go). With SERVER_CONFIG, a built-in product sets:
#   rig-config-data      {data}, if it is not $(data)
#   rig-config-replaces  OPTION[:VARIABLE] for each option that then acts only as a placeholder
#   rig-config-folders   the keys of its YAML that must be in {data}; the first is required
#   rig-config-entries   the further keys that its client reads
rig-own-value = $(if $(call rig-declared,$(1)),$(strip $($(1))))
rig-config = $(call rig-own-value,SERVER_CONFIG)
rig-fields += $(call rig-line,config,$(SERVER_CONFIG)) $(call rig-line,describes-http,$(rig-http)) \
	$(call rig-line,declared-port,$(strip $(PORT))) $(call rig-line,declared-program,$(SERVER_BIN)) $(call rig-line,declared-durable,$(strip $(rig-durable))) \
	$(call rig-line,declared-timeout,$(call rig-own-value,SERVER_ELECTION_TIMEOUT)) $(call rig-line,declared-pre-vote,$(call rig-own-value,PRE_VOTE)) \
	$(if $(rig-config),$(foreach f,data replaces folders entries,$(call rig-field,config-$(f),$(rig-config-$(f))))) \
	$(call rig-field,asked,$(foreach v,$(filter $(rig_asked),$(.VARIABLES)),$(call quote,$(v)=$($(v)))))

# For a product's own recipes. CLIENT runs the client on its host, and knobs,NAMES gives
# NAME=value for those that are set.
CLIENT = $(FLEET) client -product $(PRODUCT) $(1) -- $(CLIENT_BIN)
unexport CLIENT
knobs = $(foreach v,$(1),$(if $($(v)),$(call quote,$(v)=$($(v)))))
RUN_KNOBS = $(shell $(CLIENT_BIN) knobs)
RUN_FLAGS = -machines {machines} -clients {clients} $(if $(call on,JSON),-json) $(call flag,want-durable,DURABLE) $(call split,$(FLAGS)) $(call knobs,$(RUN_KNOBS))
RUN_SWEEP = cd $(ROOT) && $(SWEEP)
SWEEP_FLAGS = -product $(PRODUCT) -folder $(CURDIR) -out $(call quote,$(OUT)) $(call flag,pause,PAUSE) $(call flag,settle,SETTLE)
SWEEP_KNOBS = $(call knobs,$(filter-out MODE RATE THREADS OUT HDR_OUT SEED,$(RUN_KNOBS)) FLAGS)

# Also where MAKEFLAGS has -j: a restart stops first, and then starts.
.NOTPARALLEL:
.DEFAULT_GOAL := help

# Describing. Each word is printed after the name of its field, and each ends in NUL.
rig-field = $(if $(strip $(2)),printf '$(1)\0%s\0' $(2);)
rig-line = $(call rig-field,$(1),$(if $(2),$(call quote,$(2))))
# In the list of a for loop, an operator such as > or & is a syntax error instead of taking effect.
rig-command-words = (eval $(call quote,for word in $(1); do printf 'server\0%s\0' "$$word"; done))
rig-command = $(rig-command-words) || $(call rig-command-words,$(filter-out 2>&1 2>/dev/null </dev/null,$(1))) || printf 'shell-command\0%s\0' $(quote);
rig-server-env = $(foreach v,$(call rig-declared,SERVER_ENV.%) $(call rig-unread,SERVER_WORKDIR),$(call quote,$(v)=$($(v))))
rig-set-here = $(foreach v,$(RAFTRIG_NAMES),$(if $(filter file override,$(firstword $(origin $(v)))),$(call quote,$(v)=$($(v)))))
rig-cold-time = $(if $(filter file,$(origin COLD)),$(COLD),1s)
.PHONY: rig-describe cold missing
rig-describe:
	@printf '\0'; $(call rig-line,product,$(PRODUCT)) $(call rig-line,rig,$(RIG)) $(call rig-line,missing,$(MISSING)) $(call rig-line,cold,$(rig-cold-time)) \
	  $(call rig-command,$(SERVER_CMD)) $(call rig-field,server-env,$(rig-server-env)) $(call rig-field,server-files,$(SERVER_FILES)) $(call rig-line,data,$(data)) \
	  $(call rig-field,client,$(CLIENT_BIN)) $(call rig-field,client-files,$(CLIENT_FILES)) \
	  $(call rig-field,client-flags,$(rig-client-flags)) $(call rig-field,cluster-flags,$(CLUSTER_FLAGS)) \
	  $(call rig-field,frontend,$(rig-frontend)) $(call rig-field,form,$(rig-form)) $(call rig-field,left,$(LEFT)) $(call rig-field,after-stop,$(AFTER_STOP)) \
	  $(call rig-line,unsupported,$(if $(filter file,$(origin UNSUPPORTED)),$(strip $(UNSUPPORTED)))) \
	  $(call rig-line,fixed-members,$(FIXED_MEMBERS)) $(call rig-line,no-return,$(NO_RETURN)) $(call rig-field,start-flags,$(START_FLAGS)) $(call rig-line,start-note,$(START_NOTE)) \
	  $(call rig-line,no-learners,$(NO_LEARNERS)) $(call rig-field,follower-reads,$(FOLLOWER_READS)) $(call rig-field,default-reads,$(firstword $(LIBRARY_READS))) \
	  $(call rig-field,beside,$(BESIDE)) $(call rig-field,beside-cmd,$(BESIDE_CMD)) $(call rig-field,beside-left,$(BESIDE_LEFT)) \
	  $(call rig-field,ignored,$(rig-ignored)) $(call rig-field,moved-data,$(if $(rig-moved-data),1)) \
	  $(call rig-field,shm-mib,$(call split,$(SHM_MIB))) $(call rig-field,window-flags,$(rig-window-flags)) $(call rig-field,value,$(rig-set-here)) $(rig-fields)
cold:
	@echo $(rig-cold-time)
missing:
	@$(if $(MISSING),echo $(call quote,no $(PRODUCT) server: $(MISSING)))

# Building.
.PHONY: build buildable measurer asker rig-tools programs server lacking rig-notice check rig-prebuild rig-test-servers
build: | lacking
build: programs known server
buildable: programs $(if $(MISSING),,server)
	@$(if $(MISSING),echo $(call quote,SKIP the $(PRODUCT) server: $(MISSING)) $(if $(rig-json),>&2))
# Measuring needs no server here: the cluster may already be running.
measurer: rig-notice programs known $(if $(MISSING)$(ENDPOINTS),,server)
rig-notice:
	@$(if $(MISSING),$(if $(ENDPOINTS)$(call on,FOREIGN),,echo $(call quote,no $(PRODUCT) server: $(MISSING)) >&2))
programs:
	@$(call go-programs,bin/raftrig bin/fleet $(rig-client) $(PROGRAMS))
# A command that measures nothing builds only what is absent.
asker: rig-tools
	@[ -x $(CLIENT_BIN) ] || $(call go-programs,$(rig-client) $(PROGRAMS))
rig-tools:
	@[ -x $(RAFTRIG) ] && [ -x $(FLEET) ] || $(call go-programs,bin/raftrig bin/fleet)
$(FLEET):
	@$(call go-programs,bin/fleet)
.PHONY: $(SWEEP)
$(SWEEP):
	@$(call go-programs,bin/sweep)
server: | lacking
lacking:
	@$(if $(MISSING),echo $(call quote,make: no $(PRODUCT) server: $(MISSING)) >&2; exit 1)
check:
# rig-prebuild compiles what check needs, and runs no test.
rig-prebuild:
# rig-test-servers builds the further servers that the product's cluster tests start.
rig-test-servers:

# newer,FILE,SOURCES announces a long build when a source is newer than FILE.
BUILDING = echo "building the $(PRODUCT) server: the first time takes minutes" >&2
newer = [ -z "$$(find $(2) -type f -newer $(1) 2>&1)" ] || $(BUILDING)

# rig-replace,FROM,TO moves a copy into place, so that nodes which run from TO do not see it change.
rig-replace = { cmp -s $(1) $(2) || { cp $(1) $(2).$$$$ && mv $(2).$$$$ $(2); }; }
# rig-install,FROM,TO does so for a program.
rig-install = { cmp -s $(1) $(2) || { $(call rig-ours,$(2)) && $(rig-replace); }; }
# rig-lock,FOLDER creates a folder and locks it until the shell ends.
rig-lock = mkdir -p $(1) && exec 9<$(1) && { ! command -v flock >/dev/null || flock 9; }
# release,PACKAGE,VERSION builds a released Go program as SERVER_BIN: in a module of its own,
# so that it has the dependencies of its release. An installation has one version prebuilt.
rig-prebuilt = $(INSTALLED)/bin/$(notdir $(SERVER_BIN))
release = $(if $(and $(INSTALLED),$(filter $(2),$(file <$(rig-prebuilt).version))),$(call rig-ours,$(SERVER_BIN)) && ln -sfn $(rig-prebuilt) $(SERVER_BIN),$(rig-build-release))
rig-go-release = CGO_ENABLED=0 go build -mod=mod -trimpath -buildvcs=false
rig-build-release = dir=$(BIN)/$(PRODUCT)-build/$(call quote,$(2)); $(call rig-lock,"$$dir") && cd "$$dir" && export GOWORK=off && \
	printf 'module server\n\ngo 1.26\n\nrequire %s %s\n' $(1) $(call quote,$(2)) >go.mod && \
	{ [ -e server ] || { $(call rig-go-fetch,go mod download $(call quote,$(1)@$(2))) && $(BUILDING); }; } && \
	$(call rig-go-install,$(1),$(SERVER_BIN),$(if $(rig-selected),$(if $(OF),,$(call rig-go-linked,$(1),$(2)))))
# rig-go-install,ARGUMENTS,FILE[,CHECK] builds in $dir and copies the program to FILE, also for FLEET_ARCH.
rig-go-install = $(rig-go-release) -o "$$dir/server" $(1) && $(or $(3),:) && $(call rig-install,"$$dir/server",$(2)) \
	$(if $(FLEET_ARCH),&& cross=$(BIN)/$(call quote,$(FLEET_ARCH))/"$$(basename $(2))" && $(call rig-ours,"$$cross") && \
	  GOARCH=$(call quote,$(FLEET_ARCH)) $(rig-go-release) -o "$$cross" $(1))
# rig-go-fetch,COMMAND reports a failed download in one line.
rig-go-fetch = { said=$$($(1) 2>&1) || { echo "cannot fetch this version of $(PRODUCT); check that it exists: $$(echo "$$said" | tr -s '\n\t' ' ')" >&2; false; }; }
# rig-go-linked,MODULE,VERSION fails if another module's requirements have raised the version.
rig-go-linked = { go version -m "$$dir/server" | tr '\t' ' ' | grep -qF ' $(1) $(2) ' || \
	{ echo 'Go linked another version of $(1) than $(2): choose a later one' >&2; false; }; }

# variant-of,PACKAGE,VARIABLE builds OF beside that, for ab: a version, or a folder with the
# sources. VARIABLE says which program nodes are started with.
variant-of = { $(if $(wildcard $(OF)/go.mod),$(call rig-ours,$(SERVER_BIN)) && cd $(call quote,$(OF)) && CGO_ENABLED=0 go build -trimpath -buildvcs=false -o $(SERVER_BIN) $(1),$(call release,$(1),$(call rig-with-v,$(OF)))); } >&2 && \
	echo $(2)=$(SERVER_BIN) $(if $(rig-selected),SERVER_VERSION=)
variant: SERVER_BIN := $(BIN)/$(PRODUCT)-server-$(filter A B,$(AS))

# Running. The prerequisites are those of rig/steps.go; a product may add its own.
STEPS := help known push start up stop clean clean-memory status leader transfer-leader signal logs \
	client diagnose verify conformance pull lacks sweep edge ab agree stall faults inject power timeline
.PHONY: $(STEPS) restart
known conformance diagnose: programs
push stall faults: build
start: push
up: $(if $(rig-form),push,start)
restart: again = RAFTRIG_AGAIN=1
restart: stop start
help stop clean clean-memory signal logs pull timeline: rig-tools
status leader transfer-leader verify lacks: asker
client sweep edge ab agree: measurer
power: known buildable
$(STEPS):
	@$(call rig-step,$@,$(again))

# The fleet's commands work in a product's folder too. .DEFAULT leaves a Makefile its own targets
# of these names.
rig-fleet-goals := $(filter plan deploy extend env destroy node-rtt,$(MAKECMDGOALS))
ifneq ($(rig-fleet-goals),)
.DEFAULT:
	@$(if $(filter $(rig-fleet-goals),$@),$(call go-programs,bin/raftrig),echo $(call quote,make: no rule to make target $@) >&2; exit 2)
	@$(call rig-step,-home $(RIG) $(call quote,$@))
endif
