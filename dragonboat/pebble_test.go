package dragonboat

import (
	"testing"

	"github.com/lni/vfs"

	"raftrig/gateway/serve"
	"raftrig/record"
)

// With that file system, the library would survive the panic of a step worker.
func TestNodeHostInjectsNoErrors(t *testing.T) {
	for _, durable := range []string{record.Memory, record.Written, record.Synced} {
		p := &process{shared: serve.Options{Durable: durable}, transport: new(transport), nodes: make([]*node, 2)}
		p.dir.DataDir, p.dir.inMemory = new(serve.DataDir), durable == record.Memory
		if _, injects := p.hostConfig().Expert.FS.(*vfs.ErrorFS); injects {
			t.Errorf("%s: the NodeHost has the library's file system for tests", durable)
		}
	}
}
