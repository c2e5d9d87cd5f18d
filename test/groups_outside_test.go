package test

import "testing"

// A Makefile around a server with the common front end is enough for several Raft groups.
func TestGroupsOfLibraryWithoutGo(t *testing.T) {
	t.Parallel()
	inventory, _ := onThisHost(3)
	r := newCluster(t, inventory)
	const makefile = `PRODUCT := sharded
FRONTEND = common
LIBRARY_READS := linearizable
PORT ?= 8700
SERVER_FILES = $(BIN)/hashiraft-server
SERVER_CMD = $(SERVER_FILES) --id {id} --addr {addr} --port $(PORT) --peers {peers} $(NODE_FLAGS)
include ../common.mk
server:
`
	r.write("mine/Makefile", makefile, 0o644)
	r.raftrig(2, `\Araftrig: .*sharded.* does not declare MAX_GROUPS: .*\n\z`, "./mine", "up", "RAFT_GROUPS=4")
	// These would first build the server, and then report a failure that is worth a retry.
	for _, command := range [][]string{{"tune"}, {"ab", "B=stock"}} {
		r.raftrig(2, `\Araftrig: etcd: n/a: it runs one Raft group per node: [^;]*\n\z`, append([]string{"etcd", "RAFT_GROUPS=4"}, command...)...)
	}

	r.write("mine/Makefile", "MAX_GROUPS := 4\n"+makefile, 0o644)
	r.raftrig(2, `\Araftrig: .*at most 4 Raft groups .*\n\z`, "./mine", "up", "RAFT_GROUPS=5")
	r.cleanAtEnd("-C", "mine", "clean")
	r.make(true, "^sharded +closed\nlinearizable: passed\nsame digest in each of 4 groups\n^ok +groups \n^ok +routing \n^ok +all-groups \n^ok +transfer ",
		"-C", "mine", "up", "client", "conformance", "RAFT_GROUPS=4", "ELECTION_TIMEOUT=1s", "RULES=groups,routing,all-groups,transfer",
		"THREADS=10", "READS=0.5", "WARMUP=0", "MEASURE=1s", "FLAGS="+lenient)
}
