# dragonboat. The variables; ../gateway/gateway.mk has those that the products
# behind the gateway share, ../common.mk the verbs.

PRODUCT := dragonboat
LIBRARY := github.com/lni/dragonboat/v4
LIBRARY_READS := linearizable local
FOLLOWER_READS := $(LIBRARY_READS)
PORT ?= 8420
RAFT_PORT ?= 8421
MAX_GROUPS := 4096
GROUP_KIB := 1300
GROUP_DESIGN := One NodeHost with 16 workers, each of which syncs its groups together in its own pebble store. Heartbeats are per group, in shared packets.
# SHM: a directory on a tmpfs for the few files of a node in memory.
SERVER_FLAGS_OWN = $(call flag,shm,SHM)

UNSUPPORTED = $(if $(filter stock,$(rig-profile)),$(no-stock-$(or $(DURABLE),memory)))
no-stock-memory := dragonboat has no log store in memory; use synced
no-stock-written := dragonboat always syncs its log; use synced

# A killed node leaves its files in memory. Those that no process has locked are removed.
LEFTOVERS = for dir in "$$0/raftrig-dragonboat-$$1"-*; do \
	if [ -e "$$dir/lock" ] && command -v flock >/dev/null; then flock -n "$$dir/lock" rm -rf "$$dir" || :; fi; done
AFTER_STOP = sh -c $(call quote,$(LEFTOVERS)) $(call quote,$(or $(SHM),/dev/shm)) {id}

include ../gateway/gateway.mk

.PHONY: leftovers
leftovers: rig-tools ## remove what killed nodes have left in memory on their hosts
	@$(FLEET) exec $(FLEET_FLAGS) $(if $(NODES),,-nodes all) -- $(AFTER_STOP)
