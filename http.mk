# The client of a server whose Makefile describes its HTTP API. common.mk includes this.
