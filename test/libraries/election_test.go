package libraries

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftrig/gateway"
	"raftrig/internal/system/osfile"
	"raftrig/loadgen"
	"raftrig/loadgen/clustertest"
)

func TestFirstElection(t *testing.T) {
	const port, raftPort = 18800, 18801
	each(t, func(t *testing.T, name string) {
		l := open(t, name)
		l.must("server")
		program := filepath.Join(l.root, "bin", name+"-server")
		server := []string{program, "--raft-port", fmt.Sprint(raftPort)}
		if osfile.Exists(program + ".jar") {
			server = slices.Concat([]string{"java"}, strings.Fields(strings.TrimPrefix(fastStart, "auto")), []string{"-jar", program + ".jar"})
		}
		clustertest.FirstElection(t, clustertest.Product{
			Client: func() loadgen.Product { return gateway.CommonProduct(name, port) },
			Argv: append(server, "--id", "{id}", "--addr", "{addr}", "--port", fmt.Sprint(port),
				"--peers", fmt.Sprintf("{peers:%d}", raftPort), "--frontend", "common"),
			Campaigns: true,
		})
	})
}
