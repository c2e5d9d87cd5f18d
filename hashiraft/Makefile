# hashicorp/raft. The variables; ../gateway/gateway.mk has those that the products
# behind the gateway share, ../common.mk the verbs.

PRODUCT := hashiraft
LIBRARY := github.com/hashicorp/raft
LIBRARY_READS := linearizable verify-leader local
PORT ?= 8400
RAFT_PORT ?= 8401

include ../gateway/gateway.mk
