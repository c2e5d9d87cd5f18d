# The options as a Makefile sees them. common.mk includes this.

# raftrig is the only parser of .env, and prints it as assignments. It ends each with the unit
# separator, because $(shell) would replace a newline. run/.env exists only inside "fleet alone".
rig-env-text = $(if $(wildcard $(ROOT)/.env/.),,$(file <$(ROOT)/.env))$(file <$(ROOT)/run/.env)
rig-env-assignments = $(call rig-ask,dotenv || echo 'rig-env-error = .env could not be read')
ifneq ($(strip $(rig-env-text)),)
rig-hash := \#
$(eval $(subst $(shell printf '\037'),$(rig-newline),$(rig-env-assignments)))
$(if $(rig-env-error),$(error $(rig-env-error)))
endif

# rig-choice,VARIABLE,WORDS ignores other words from the environment, where the name may
# have another meaning.
rig-choice = $(if $(filter environment,$(origin $(1))),$(filter $(2),$($(1))),$($(1)))
# rig-profile is stock, tuned or empty, and rig-stock is stock or empty.
rig-profile = $(call rig-choice,PROFILE,stock tuned)
rig-stock = $(filter stock,$(rig-profile))

# The longest round trip between nodes and the longest emulated sync of the log, in microseconds,
# or 0 if unknown. raftrig passes both as rig-delays when it asks for a description.
rig-delays = $(if $(EMULATION)$(NODE_RTT),$(call rig-ask,delays $(call knobs,EMULATION NODE_RTT)),0 0)
rig-rtt-us = $(word 1,$(rig-delays))
rig-sync-us = $(if $(filter synced,$(DURABLE)),$(word 2,$(rig-delays)),0)

# rig-from-root,VARIABLE is the variable's path, if it has one. A relative path counts from the root.
rig-from-root = $(if $(filter-out /%,$(firstword $($(1)))),$(ROOT)/)$($(1))

# rig-has-flag,NAMES is not empty if SERVER_FLAGS has one of these flags.
rig-has-flag = $(filter $(foreach n,$(1),-$(n) --$(n) -$(n)=% --$(n)=%),$(SERVER_FLAGS))

# rig-set-by,ORIGINS,VARIABLE is the variable's name if it has one of these origins.
rig-set-by = $(if $(filter $(1),$(firstword $(origin $(2)))),$(2))
# rig-declared,PATTERNS are the variables of those names that a Makefile or the command line sets.
rig-declared = $(strip $(foreach v,$(filter $(1),$(.VARIABLES)),$(call rig-if-declared,$(v))))
rig-if-declared = $(if $(filter file override command,$(origin $(1))),$(1))
# rig-own-value,VARIABLE is the value of such a variable.
rig-own-value = $(if $(call rig-declared,$(1)),$(strip $($(1))))
rig-config = $(call rig-own-value,SERVER_CONFIG)
