# What a Makefile declares about a server that was not written for raftrig. common.mk includes this.
#
#   SERVER_PROGRAM  a program on the PATH, or its path; SERVER_CMD starts it as $(SERVER_BIN)

ifneq ($(call rig-declared,SERVER_PROGRAM),)
rig-program = $(abspath $(shell command -v $(call quote,$(SERVER_PROGRAM))))
MISSING ?= $(if $(rig-program),,$(SERVER_PROGRAM) is not on the PATH: install it, or set SERVER_PROGRAM=FILE)
server:
	@ln -sfn $(call quote,$(rig-program)) $(SERVER_BIN)
endif
