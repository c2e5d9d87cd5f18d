# hashicorp/raft: a server and a client in Go. ../gateway/gateway.mk builds and starts the server.
# ../common.mk explains the variables and has the commands, such as up, client and stop.

PRODUCT := hashiraft
LIBRARY := github.com/hashicorp/raft
LIBRARY_READS := linearizable verify-leader local
PORT ?= 8400
RAFT_PORT ?= 8401

# With PROFILE=stock, a leader has two appends of 64 entries in flight.
WINDOW_WRITES = $(if $(rig-stock),128)
WINDOW_SETTINGS := MaxAppendEntries (-max-append, 64) or MaxRPCsInFlight (-max-rpcs-in-flight, 2)

MAX_GROUPS := 4096
GROUP_KIB := 512
GROUP_FILES := 8
GROUP_DESIGN := Each group is a library instance with its own log, syncs, heartbeats and goroutines; \
	only the connections are shared, by our multiplexer.
GROUPS_BY_ADAPTER := 1

include ../gateway/gateway.mk
