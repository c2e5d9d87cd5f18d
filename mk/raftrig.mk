# How a product's Makefile builds and calls raftrig's own programs. common.mk includes this.

# Only an installation has the file VERSION. Make may be the first to run in a new root, which
# then has no links to the installed programs yet.
ifneq ($(wildcard $(RIG)/VERSION),)
$(if $(realpath $(RAFTRIG)),,$(shell $(RIG)/bin/raftrig make -root $(ROOT) link))
endif
# INSTALLED is the installation whose prebuilt programs BIN links to, if any.
INSTALLED := $(patsubst %/VERSION,%,$(realpath $(dir $(realpath $(RAFTRIG)))../VERSION))

# go-programs,TARGETS has the root's Makefile build those that are not prebuilt: raftrig's own
# programs, and what is in this folder's client/ and server/.
go-programs = $(if $(rig-unbuilt),$(rig-root-make) programs PROGRAMS=$(call quote,$(rig-unbuilt)),:)
rig-unbuilt = $(filter-out $(rig-updated) $(patsubst $(INSTALLED)/%,%,$(rig-prebuilt)),$(1))
rig-prebuilt = $(if $(INSTALLED),$(wildcard $(addprefix $(INSTALLED)/,$(1))))
rig-root-make = $(MAKE) --no-print-directory -s -C $(RIG) FROM=$(CURDIR) INTO=$(ROOT)/ \
	FLEET_ARCH=$(call quote,$(FLEET_ARCH))

# go-programs-also,TARGETS adds the programs of rig-also, which later calls of go-programs then skip.
rig-also :=
rig-updated :=
go-programs-also = $(call go-programs,$(1) $(rig-also))$(eval rig-updated := $(rig-also))
# rig-built-server is a built-in product's server in Go, if the command needs it and it has been built before.
rig-built-server = $(and $(rig-go-server),$(wildcard builtin.mk),$(wildcard $(ROOT)/$(rig-go-server)),$(if $(MISSING)$(ENDPOINTS),,$(rig-go-server)))

TO_RAFTRIG = $(RAFTRIG) make -root $(ROOT) -folder $(CURDIR)

# rig-step,COMMAND[,OPTIONS] is a recipe. No shell stays between make and raftrig: a signal to
# make has to reach it, so that it stops what it has started.
rig-step = exec $(TO_RAFTRIG) -goals $(call quote,$(MAKECMDGOALS)) $(1) $(rig-given) $(2)

# If raftrig has called make, it has kept the options out of make's arguments, and so do the recipes.
ifeq ($(origin RAFTRIG_ARGS),undefined)
rig-given = $(OPTIONS_GIVEN)
else
rig-given = @RAFTRIG_ARGS
export RAFTRIG_ARGS = $(OPTIONS_GIVEN)
endif

# rig-ask,ARGUMENTS is what raftrig prints. In a fresh clone it builds raftrig first.
rig-ask = $(shell [ -x $(RAFTRIG) ] || MAKEFLAGS= $(call go-programs,bin/raftrig) >&2; $(TO_RAFTRIG) $(1))
