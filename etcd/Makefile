# etcd: its own servers, built by Go as they were released, and a client in Go. The
# variables; ../common.mk has the verbs.

PRODUCT := etcd
PORT ?= 2379
PEER_PORT ?= 2380
FOLLOWER_READS := linearizable local

# The release, or a program that was built elsewhere; a relative path counts from the
# root.
ETCD_VERSION ?= v3.7.5
SERVER = $(if $(ETCD_SERVER),$(if $(filter /%,$(ETCD_SERVER)),,$(ROOT)/)$(ETCD_SERVER),$(SERVER_BIN))
SERVER_FILES = $(call quote,$(SERVER))

# STOCK=1 is PROFILE=stock, and also fixes DURABLE and ELECTION_TIMEOUT at etcd's defaults.
stock = $(call on,STOCK)$(filter stock,$(rig-profile))
TUNED = --quota-backend-bytes 8589934592 --log-level error $(if $(SNAPSHOT_EVERY),,--snapshot-count 100000)
snapshots = $(if $(SNAPSHOT_EVERY),--snapshot-count $(call quote,$(SNAPSHOT_EVERY)) --snapshot-catchup-entries $(call quote,$(SNAPSHOT_EVERY)))
# etcd takes ms, and wants five heartbeats or more in that time: it has ten.
ms = $(or $(patsubst %ms,%,$(filter %ms,$(1))),$(patsubst %s,%000,$(1)))
election = $(call ms,$(or $(ELECTION_TIMEOUT),$(if $(stock),1s,2s)))
heartbeat = $(strip $(foreach digit,0 1 2 3 4 5 6 7 8 9,$(patsubst %$(digit),%,$(filter %$(digit),$(election)))))

url = http://{addr:$(1)}
SERVER_CMD = $(call quote,$(SERVER)) --name n{id} --initial-cluster $(call quote,{members:n%=http://@:$(PEER_PORT)}) \
	--listen-client-urls $(call quote,$(call url,$(PORT))) --advertise-client-urls $(call quote,$(call url,$(PORT))) \
	--listen-peer-urls $(call quote,$(call url,$(PEER_PORT))) --initial-advertise-peer-urls $(call quote,$(call url,$(PEER_PORT))) \
	--initial-cluster-state {state} --max-learners {learners} --initial-cluster-token $(call quote,$(token)$(if $(stock),-stock)) \
	--data-dir $(if $(filter-out memory,$(DURABLE)),$(call quote,$(data)),{memory}) $(if $(filter synced,$(DURABLE)),,--unsafe-no-fsync) \
	--election-timeout $(call quote,$(election)) --heartbeat-interval $(call quote,$(heartbeat)) \
	$(if $(stock),,$(TUNED)) $(if $(call on,STOCK),,$(snapshots)) $(call split,$(SERVER_FLAGS))
# What the nodes were built from, which etcd does not tell: the version of Go and a hash.
token = raftrig-$(shell [ ! -x $(RAFTRIG) ] || $(TO_RAFTRIG) program-id $(call quote,$(SERVER)))

# An existing cluster may require TLS and a login.
CLIENT_FLAGS = -port $(call quote,$(PORT)) $(call flag,endpoints,ENDPOINTS) $(call flag,cacert,CACERT) $(call flag,cert,CERT) $(call flag,key,KEY) $(call flag,login,LOGIN) \
	$(call flag,monitor-at,MONITOR_AT)
CLIENT_FILES = $(CLIENT_BIN) $(call split,$(CACERT) $(CERT) $(KEY) $(LOGIN))

MISSING = $(strip $(if $(ETCD_SERVER),$(if $(wildcard $(SERVER)),,ETCD_SERVER=$(ETCD_SERVER): there is no such file),\
	$(if $(INSTALLED)$(shell command -v go),,go is not on the PATH: install Go 1.26 or newer)))

include ../common.mk

# Below the include, because STOCK may come from .env.
ifneq ($(call on,STOCK),)
DURABLE = synced
ELECTION_TIMEOUT = 1s
endif

.PHONY: cleanup knobs variant

server: | lacking ## build bin/etcd-server at ETCD_VERSION
	@$(if $(ETCD_SERVER),,$(call release,go.etcd.io/etcd/server/v3,$(ETCD_VERSION)))

variant: programs | lacking
	@$(call variant-of,go.etcd.io/etcd/server/v3,ETCD_SERVER)

check: ## check that the benchmark module builds
	@cd bench && go vet ./...

cleanup: asker
	@$(call rig-step,$@)

knobs: help
