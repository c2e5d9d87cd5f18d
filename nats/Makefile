# nats: the servers of NATS, built by Go as they were released, and a client in Go. The
# variables; ../common.mk has the verbs.

PRODUCT := nats
PORT ?= 4222
MONITOR_PORT ?= 8222
PEER_PORT ?= 6222
FORM := init-cluster
NO_LEARNERS := 1
NO_RETURN := 1
# NATS's maintainers recommend at most 2,000 replicated streams and consumers per server.
MAX_GROUPS := 2000
GROUP_KIB := 512
GROUP_FILES := 4
GROUP_DESIGN := Each group is a stream with its own log, message store, syncs, heartbeats and goroutines; all share the connections between the servers.

# NATS_SERVER is a program that was built elsewhere; a relative path counts from the root.
rig-own-version := NATS_VERSION
rig-own-server := NATS_SERVER
SERVER = $(if $(NATS_SERVER),$(if $(filter /%,$(NATS_SERVER)),,$(ROOT)/)$(NATS_SERVER),$(SERVER_BIN))

# A file holds the settings for each DURABLE and PROFILE. STOCK=1 is a default installation,
# which keeps its messages on disk. DATA_DIR is in $(data).
# The files are copied below the root, from where they can be pushed.
CONF = $(BIN)/nats-conf
CONFIG = $(if $(call on,STOCK),stock,$(patsubst stock-written,stock,$(if $(filter stock,$(rig-profile)),stock-)$(or $(DURABLE),memory)))
SERVER_CMD = $(call quote,$(SERVER)) -c $(if $(rig-config),{config},$(call quote,$(CONF)/$(CONFIG).conf)) -n n{id} -a {addr} \
	-p $(call quote,$(PORT)) -m $(call quote,$(MONITOR_PORT)) --store_dir $(if $(filter-out memory,$(DURABLE)),$(call quote,$(data)),{memory}) \
	--cluster_name raftrig --cluster $(call quote,nats://{addr:$(PEER_PORT)}) --routes $(call quote,{members:nats://@:$(PEER_PORT)}) \
	$(call split,$(SERVER_FLAGS))
# A second -c replaces the first.
rig-ignored = $(if $(call rig-has-flag,c config),PROFILE)
rig-moved-data = $(call rig-has-flag,sd store_dir)
# DURABLE reaches SERVER_CONFIG through these placeholders; see sample.conf.
STORAGE = $(if $(filter-out memory,$(DURABLE)),file,memory)
SYNC_INTERVAL = $(if $(filter synced,$(DURABLE)),always,2m)
rig-config-data = $(if $(filter-out memory,$(DURABLE)),,{memory})
rig-config-replaces = PROFILE
SERVER_FILES = $(call quote,$(SERVER)) $(patsubst server/%,$(CONF)/%,$(wildcard server/*.conf))
# An existing cluster may require TLS and a login.
CLIENT_FLAGS = -port $(call quote,$(PORT)) -monitor $(call quote,$(MONITOR_PORT)) $(call flag,endpoints,ENDPOINTS) \
	$(call flag,cacert,CACERT) $(call flag,cert,CERT) $(call flag,key,KEY) $(call flag,login,LOGIN) \
	$(call flag,monitor-at,MONITOR_AT) $(call flag,stream,STREAM) $(call flag,raft-groups,rig-groups)
CLIENT_FILES = $(CLIENT_BIN) $(call split,$(CACERT) $(CERT) $(KEY) $(LOGIN))

UNSUPPORTED = $(if $(filter 1,$(CLUSTER)),a JetStream cluster requires several servers; use CLUSTER=3,$(or $(too-many),$(if $(and $(rig-config),$(rig-ignored)),-c in SERVER_FLAGS would replace SERVER_CONFIG; give only one)))
too-many = $(if $(filter-out 2 3 4 5,$(CLUSTER)),a stream has at most five replicas; use CLUSTER=5)
too-old = $(filter v0.% v1.% $(foreach minor,0 1 2 3 4 5 6 7 8 9,v2.$(minor).%),$(shell timeout 30 $(call quote,$(SERVER)) --version </dev/null 2>/dev/null))
MISSING = $(if $(NATS_SERVER),$(if $(wildcard $(SERVER)),$(foreach v,$(too-old),NATS_SERVER=$(NATS_SERVER) is $(v): use 2.10.0 or later),NATS_SERVER=$(NATS_SERVER): there is no such file),$(rig-lacks-go))

include ../common.mk

# Below the include, because STOCK may come from .env.
ifneq ($(call on,STOCK),)
DURABLE = written
endif

.PHONY: cleanup init-cluster knobs variant

server: | lacking ## build the server alone
	@mkdir -p $(CONF) && $(foreach f,$(wildcard server/*.conf),$(call rig-replace,$(f),$(CONF)/$(notdir $(f))) &&) :
	@$(if $(NATS_SERVER),,$(call release,github.com/nats-io/nats-server/v2,$(rig-go-version)))

variant: programs | lacking
	@$(call variant-of,github.com/nats-io/nats-server/v2,NATS_SERVER)

init-cluster: measurer ## create the streams, with a replica on each node
	@$(CLIENT) init-cluster -hosts {peers} $(CLIENT_FLAGS)

check: ## test the findings
	@cd findings && CGO_ENABLED=0 go test -trimpath -vet=off .

cleanup: asker
	@$(call rig-step,$@)

knobs: help
