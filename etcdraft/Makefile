# etcd raft. The variables; ../gateway/gateway.mk has those that the products behind
# the gateway share, ../common.mk the verbs.

PRODUCT := etcdraft
LIBRARY := go.etcd.io/raft/v3
LIBRARY_READS := linearizable lease local
FOLLOWER_READS := $(LIBRARY_READS)
PORT ?= 8410
RAFT_PORT ?= 8411

MAX_GROUPS := 4096
GROUP_KIB := 64
GROUP_DESIGN := The library supplies a RawNode per group; our code shares one loop, one log with group commit, and connections on which heartbeats share packets.
GROUPS_BY_ADAPTER := 1

include ../gateway/gateway.mk
