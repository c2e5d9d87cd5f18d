# make rig-describe prints a product's variables for rig/internal/describe. common.mk includes this.
# Each word follows the name of its field, and both end in NUL. Other files add to rig-fields.

# The values reach the shell in its environment, because other users can read its arguments.
.PHONY: rig-describe
rig-describe: export RAFTRIG_FIELDS = $(rig-fields)
rig-describe:
	@printf '\0'; $(rig-print-fields)

# make -n shows the command itself.
rig-print-fields = $(if $(findstring n,$(firstword -$(MAKEFLAGS))),$(rig-fields),eval "$$RAFTRIG_FIELDS")

# rig-field,NAME,WORDS prints the words as the shell splits them, and rig-line,NAME,TEXT one word.
rig-field = $(if $(strip $(2)),printf '$(1)\0%s\0' $(2);)
rig-line = $(call rig-field,$(1),$(if $(2),$(call quote,$(2))))
# rig-assignment is NAME=value for the variable v of a foreach.
rig-assignment = $(call quote,$(v)=$($(v)))

# rig-command,COMMAND prints the server's words, if necessary without harmless redirections, or else
# its text. In the list of a for loop, an operator such as > or & is a syntax error instead of taking effect.
rig-command = $(call rig-command-words,$(1)) \
	|| $(call rig-command-words,$(filter-out 2>&1 2>/dev/null </dev/null,$(1))) \
	|| printf 'shell-command\0%s\0' $(call quote,$(1));
rig-command-words = (eval $(call quote,for word in $(1); do printf 'server\0%s\0' "$$word"; done))

# The product.
rig-fields = $(call rig-line,product,$(PRODUCT))
rig-fields += $(call rig-line,missing,$(MISSING))
rig-fields += $(call rig-line,rules,$(rig-rules))
rig-fields += $(call rig-line,profile,$(rig-profile))
rig-fields += $(call rig-line,version,$(or $(rig-version),$(rig-default-version)))

# Its servers.
rig-cold-time = $(if $(call rig-set-by,file,COLD),$(COLD),1s)
rig-server-env = $(call rig-declared,SERVER_ENV.% SERVER_WORKDIR)
rig-fields += $(call rig-command,$(SERVER_CMD))
rig-fields += $(call rig-field,server-env,$(foreach v,$(rig-server-env),$(rig-assignment)))
rig-fields += $(call rig-field,server-files,$(SERVER_FILES))
rig-fields += $(call rig-line,data,$(data))
rig-fields += $(call rig-line,cold,$(rig-cold-time))
rig-fields += $(call rig-field,start-flags,$(START_FLAGS))
rig-fields += $(call rig-line,start-note,$(START_NOTE))
rig-fields += $(call rig-field,left,$(LEFT))
rig-fields += $(call rig-field,after-stop,$(AFTER_STOP))
rig-fields += $(call rig-line,hands-over,$(rig-hands-over))

# Its client.
rig-fields += $(call rig-field,client,$(CLIENT_BIN))
rig-fields += $(call rig-field,client-files,$(CLIENT_FILES))
rig-fields += $(call rig-field,client-flags,$(rig-client-flags))
rig-fields += $(call rig-field,cluster-flags,$(CLUSTER_FLAGS))
rig-fields += $(call rig-field,frontend,$(rig-frontend))
rig-fields += $(call rig-field,form,$(rig-form))
rig-fields += $(call rig-field,beside,$(BESIDE))
rig-fields += $(call rig-field,beside-cmd,$(BESIDE_CMD))
rig-fields += $(call rig-field,beside-left,$(BESIDE_LEFT))

# Its capabilities and limits.
rig-fields += $(call rig-line,unsupported,$(if $(call rig-set-by,file,UNSUPPORTED),$(strip $(UNSUPPORTED))))
rig-fields += $(call rig-line,fixed-members,$(FIXED_MEMBERS))
rig-fields += $(call rig-line,no-return,$(NO_RETURN))
rig-fields += $(call rig-line,no-learners,$(NO_LEARNERS))
rig-fields += $(call rig-field,follower-reads,$(FOLLOWER_READS))
rig-fields += $(call rig-field,default-reads,$(firstword $(LIBRARY_READS)))
rig-fields += $(call rig-field,shm-mib,$(call split,$(SHM_MIB)))
rig-fields += $(call rig-line,window-writes,$(WINDOW_WRITES))
rig-fields += $(call rig-line,window-settings,$(WINDOW_SETTINGS))
rig-fields += $(call rig-field,apply-frontends,$(APPLY_FRONTENDS))
rig-fields += $(call rig-line,max-groups,$(strip $(MAX_GROUPS)))
rig-fields += $(call rig-line,group-kib,$(strip $(GROUP_KIB)))
rig-fields += $(call rig-line,group-files,$(strip $(GROUP_FILES)))
rig-fields += $(call rig-line,group-design,$(strip $(GROUP_DESIGN)))
rig-fields += $(call rig-line,groups-by-adapter,$(GROUPS_BY_ADAPTER))
rig-fields += $(call rig-line,tunable,$(call rig-own-value,TUNABLE))

# SERVER_FLAGS may put the nodes' data elsewhere, or replace the effect of the options in rig-ignored.
rig-moved-data ?= $(call rig-has-flag,data)
rig-fields += $(call rig-field,moved-data,$(if $(rig-moved-data),1))
rig-fields += $(call rig-field,ignored,$(rig-ignored))

# What a start keeps for the client; see rig/setup.go.
rig-fields += $(call rig-line,config,$(SERVER_CONFIG))
rig-fields += $(call rig-line,describes-http,$(rig-http))
rig-fields += $(call rig-line,declared-port,$(strip $(PORT)))
rig-fields += $(call rig-line,declared-program,$(SERVER_BIN))
rig-fields += $(call rig-line,declared-durable,$(strip $(rig-durable)))
rig-fields += $(call rig-line,declared-timeout,$(call rig-own-value,SERVER_ELECTION_TIMEOUT))
rig-fields += $(call rig-line,declared-pre-vote,$(call rig-own-value,PRE_VOTE))

# With SERVER_CONFIG, a built-in product sets:
#   rig-config-data      {data}, if it is not $(data)
#   rig-config-replaces  OPTION[:VARIABLE] for each option that then acts only as a placeholder
#   rig-config-folders   the keys of its YAML that must be in {data}; the first is required
#   rig-config-entries   the further keys that its client reads
rig-config-fields = $(foreach f,data replaces folders entries,$(call rig-field,config-$(f),$(rig-config-$(f))))
rig-fields += $(if $(rig-config),$(rig-config-fields))

# The options that the Makefile sets, and the variables that a SERVER_CONFIG refers to.
rig-set-here = $(foreach v,$(RAFTRIG_NAMES),$(call rig-set-by,file override,$(v)))
rig-fields += $(call rig-field,value,$(foreach v,$(rig-set-here),$(rig-assignment)))
rig-fields += $(call rig-field,asked,$(foreach v,$(filter $(rig_asked),$(.VARIABLES)),$(rig-assignment)))
