# etcd: its own servers, built by Go as they were released, and a client in Go. The
# variables; ../common.mk has the verbs.

PRODUCT := etcd
PORT ?= 2379
PEER_PORT ?= 2380
FOLLOWER_READS := linearizable local
# A leader that is stopped first tries to transfer its leadership.
rig-hands-over := 1

# ETCD_SERVER is a program that was built elsewhere; a relative path counts from the root.
rig-own-version := ETCD_VERSION
rig-own-server := ETCD_SERVER
SERVER = $(if $(ETCD_SERVER),$(if $(filter /%,$(ETCD_SERVER)),,$(ROOT)/)$(ETCD_SERVER),$(SERVER_BIN))
SERVER_FILES = $(call quote,$(SERVER))

# The flags follow the version that the program reports. It is asked once.
ask-version = $(shell timeout 30 $(call quote,$(SERVER)) --version </dev/null 2>/dev/null | sed -n 's/^etcd Version: \([0-9.]*\).*/\1/p')
version = $(eval version := $(if $(ETCD_SERVER)$(rig-version),$(or $(ask-version),$(rig-version))))$(version)
before-3.6 = $(filter 3.4.% 3.5.%,$(version))
always-syncs = $(filter $(addprefix 3.4.,0 1 2 3 4 5 6 7 8 9),$(version))
fixed-catch-up = $(filter 3.4.% $(addprefix 3.5.,0 1 2 3 4 5 6 7 8 9 10 11 12 13),$(version))
catch-up = $(if $(fixed-catch-up),,--$(if $(before-3.6),experimental-)snapshot-catchup-entries)
UNSUPPORTED = $(if $(and $(filter written,$(DURABLE)),$(always-syncs)),etcd before 3.4.10 always syncs its log; use synced,\
	$(if $(and $(rig-config),$(SERVER_FLAGS)),with SERVER_CONFIG it ignores SERVER_FLAGS; move them to the file))

# STOCK=1 is PROFILE=stock, and also fixes DURABLE and ELECTION_TIMEOUT at etcd's defaults.
stock = $(call on,STOCK)$(if $(rig-config),,$(filter stock,$(rig-profile)))
# UNTIMED keeps the release's own log level, pre-vote, commit interval and garbage collector.
timed = $(if $(call on,UNTIMED),,$(1))
TUNED = --quota-backend-bytes 8589934592 $(call timed,--log-level warn $(commits)) \
	$(if $(filter 3.4.%,$(version)),--logger zap $(call timed,--pre-vote)) \
	$(if $(SNAPSHOT_EVERY),,--snapshot-count 100000)
# etcd refuses a flag that its environment has too. With syncs, a larger commit of the database delays the log.
syncs = $(filter synced,$(DURABLE))$(always-syncs)
commits = $(if $(syncs)$(call env-value,BACKEND_BATCH_INTERVAL),,--backend-batch-interval 500ms)
snapshots = $(if $(SNAPSHOT_EVERY),--snapshot-count $(call quote,$(SNAPSHOT_EVERY)) $(if $(catch-up),$(catch-up) $(call quote,$(SNAPSHOT_EVERY))))
# etcd takes ms, and wants five heartbeats or more in that time: it has ten.
ms = $(or $(patsubst %ms,%,$(filter %ms,$(1))),$(patsubst %s,%000,$(1)))
election = $(call ms,$(or $(ELECTION_TIMEOUT),$(if $(stock),1s,2s)))
heartbeat = $(strip $(foreach digit,0 1 2 3 4 5 6 7 8 9,$(patsubst %$(digit),%,$(filter %$(digit),$(election)))))

# etcd preallocates two WAL files of 64 MB.
SHM_MIB = $(if $(filter-out memory,$(DURABLE)),,123/node)

url = http://{addr:$(1)}
SERVER_CMD = $(call quote,$(SERVER)) --name n{id} $(if $(rig-config),--initial-cluster-token $(call quote,$(token)) --config-file {config},$(all-flags))
all-flags = --initial-cluster $(call quote,{members:n%=http://@:$(PEER_PORT)}) \
	--listen-client-urls $(call quote,$(call url,$(PORT))) --advertise-client-urls $(call quote,$(call url,$(PORT))) \
	--listen-peer-urls $(call quote,$(call url,$(PEER_PORT))) --initial-advertise-peer-urls $(call quote,$(call url,$(PEER_PORT))) \
	--initial-cluster-state {state} $(if $(before-3.6),,--max-learners {learners}) --initial-cluster-token $(call quote,$(token)$(if $(stock),-stock)$(from-environment)) \
	--data-dir $(if $(filter-out memory,$(DURABLE)),$(call quote,$(data)),{memory}) $(if $(syncs),,--unsafe-no-fsync) \
	--election-timeout $(call quote,$(election)) --heartbeat-interval $(call quote,$(heartbeat)) \
	$(if $(stock),,$(TUNED)) $(if $(call on,STOCK),,$(snapshots)) $(call split,$(SERVER_FLAGS))
# What the nodes were built from, which etcd does not tell: the version of Go and a hash.
token = raftrig-$(shell [ ! -x $(RAFTRIG) ] || $(TO_RAFTRIG) program-id $(call quote,$(SERVER)))
# The client reads the settings from the command line, and must know which of them it cannot trust.
from-environment = $(subst $() ,,$(foreach v,CONFIG_FILE WAL_DIR UNSAFE_NO_FSYNC SNAPSHOT_COUNT QUOTA_BACKEND_BYTES LOG_LEVEL PRE_VOTE,$(if $(call env-value,$(v)),~$(v)$(call boolean-value,$(v)))))
env-value = $(or $(SERVER_ENV.ETCD_$(1)),$(if $(filter environment,$(origin ETCD_$(1))),$(ETCD_$(1))))
# Only local nodes inherit this environment.
boolean-value = $(if $(filter ssh SSH,$(TRANSPORT)),,$(if $(filter UNSAFE_NO_FSYNC PRE_VOTE,$(1)),=$(call env-value,$(1))))
# With a configuration file, etcd ignores all flags.
rig-ignored = $(if $(rig-config),,$(if $(call rig-has-flag,config-file)$(findstring ~CONFIG_FILE,$(from-environment)),DURABLE DATA_DIR ELECTION_TIMEOUT PROFILE STOCK SNAPSHOT_EVERY))
rig-moved-data = $(rig-ignored)$(call rig-has-flag,data-dir wal-dir)$(findstring ~WAL_DIR,$(from-environment))
# Options reach SERVER_CONFIG through these placeholders; see sample.yml.
NO_FSYNC = $(if $(filter synced,$(DURABLE)),false,true)
ELECTION_MS = $(election)
HEARTBEAT_MS = $(heartbeat)
rig-config-data = $(if $(filter-out memory,$(DURABLE)),,{memory})
rig-config-replaces = ELECTION_TIMEOUT:ELECTION_MS PROFILE SNAPSHOT_EVERY
rig-config-folders = data-dir wal-dir
rig-config-entries = election-timeout pre-vote unsafe-no-fsync

# An existing cluster may require TLS and a login.
CLIENT_FLAGS = -port $(call quote,$(PORT)) $(call flag,endpoints,ENDPOINTS) $(call flag,cacert,CACERT) $(call flag,cert,CERT) $(call flag,key,KEY) $(call flag,login,LOGIN) \
	$(call flag,monitor-at,MONITOR_AT)
CLIENT_FILES = $(CLIENT_BIN) $(call split,$(CACERT) $(CERT) $(KEY) $(LOGIN))

MISSING = $(if $(ETCD_SERVER),$(if $(wildcard $(SERVER)),,ETCD_SERVER=$(ETCD_SERVER): there is no such file),$(rig-lacks-go))

include ../common.mk

# Below the include, because STOCK may come from .env.
ifneq ($(call on,STOCK),)
DURABLE = synced
ELECTION_TIMEOUT = 1s
endif
# A local node inherits the user's own value.
ifeq ($(stock)$(rig-config)$(rig-ignored)$(call on,UNTIMED),)
SERVER_ENV.GOGC ?= $(or $(if $(filter ssh SSH,$(TRANSPORT)),,$(GOGC)),400)
endif

# module,VERSION and module-version,VERSION are a release as Go knows it.
module = go.etcd.io/etcd$(if $(filter v3.4.%,$(1)),,/server/v3)
module-version = $(or $(patsubst $(1)=%,%,$(filter $(1)=%,$(file <releases-3.4.txt))),$(1))

.PHONY: cleanup knobs variant

server: | lacking ## build the server alone
	@$(if $(ETCD_SERVER),,$(call release,$(call module,$(rig-go-version)),$(call module-version,$(rig-go-version))))

variant: programs | lacking
	@$(call variant-of,go.etcd.io/etcd/server/v3,ETCD_SERVER)

check: rig-prebuild ## check that the benchmark module builds, and test the findings
	@cd findings && CGO_ENABLED=0 go test -trimpath -vet=off .
rig-prebuild:
	@cd bench && go vet ./...
	@cd findings && CGO_ENABLED=0 go vet -trimpath .

cleanup: asker
	@$(call rig-step,$@)

knobs: help
