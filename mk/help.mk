# With help among make's goals, the others only name its topic. The root's Makefile and common.mk include this.

rig-help-goals := $(filter help %.help,$(MAKECMDGOALS))
rig-help-topics := $(if $(rig-help-goals),$(filter-out $(rig-help-goals),$(MAKECMDGOALS)))

# Make cannot drop a goal, and a topic may be a target of the user's. So the recipes of the topics,
# and of their prerequisites, go to a shell that ignores them.
ifneq ($(rig-help-topics),)
.SILENT:
.PHONY: $(rig-help-topics)
$(rig-help-topics): override SHELL := true
$(rig-help-goals) bin/raftrig rig-tools: override SHELL := $(SHELL)
endif
