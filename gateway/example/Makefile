# A library behind the common front end, with no Go of its own.

PRODUCT := pystore
FRONTEND = common
LIBRARY_READS := local
PORT ?= 8700
SERVER_FILES = $(BIN)/pystore.py
SERVER_CMD = python3 $(SERVER_FILES) --id {id} --addr {addr} --port $(call quote,$(PORT)) --peers {peers} $(NODE_FLAGS) $(call split,$(SERVER_FLAGS))

# A copy of this folder uses the raftrig on the PATH.
include $(if $(wildcard ../gateway.mk),../..,$(shell raftrig home))/common.mk

server:
	@cmp -s server.py $(SERVER_FILES) || cp server.py $(SERVER_FILES)
