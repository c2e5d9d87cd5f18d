package test

import (
	"os"
	"strings"
	"testing"
)

// Servers that size their threads are told their host's physical cores.
func TestServersGetTheirCores(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "")
	r.dry(true, "[--workers] [{cores}]", "-C openraft start")
	if out := r.make(true, "", "-C", "aeron", "rig-describe"); strings.Count(out, "\x00{cores}\x00") != 2 || strings.Contains(out, "\x00--spin\x00") || strings.Contains(out, "\x00--profile\x00") {
		t.Errorf("the node and the client's driver must choose their idle strategy by their cores:\n%q", out)
	}
}

// With FLEET_ARCH, the programs that run on the hosts are also built for them.
func TestProgramsForGraviton(t *testing.T) {
	t.Parallel()
	r := newRoot(t, "")
	r.link()
	r.write("path/go", "#!/bin/sh\necho \"GOARCH=$GOARCH $*\"\n", 0o755)
	r.make(true, `^GOARCH=arm64 build .*/bin/arm64/fleet 
		^GOARCH=arm64 build .*/bin/arm64/etcdraft-server 
		^GOARCH=arm64 build .*/bin/arm64/etcdraft-client 
		^GOARCH=arm64 build .*/bin/arm64/common-client `, "bin/fleet", "bin/etcdraft-server", "bin/etcdraft-client", "bin/common-client", "FLEET_ARCH=arm64")
}

// provision never lowers a socket buffer limit, which is part of every record's identity.
func TestProvisionOnlyRaises(t *testing.T) {
	t.Parallel()
	r := newDryRoot(t, "TRANSPORT=ssh\nNODE1=a\nCLIENT=b\n")
	// The script is the last argument. It runs here, with this folder for /etc/sysctl.d.
	r.write("bin/fleet", "#!/bin/sh\nfor script; do :; done\necho \"$script\" | sed 's|/etc/sysctl.d|"+r.dir+"|' | sh\n"+asBuilt, 0o755)
	r.write("path/sysctl", "#!/bin/sh\ncase $1$2 in -n*rmem*) echo 16777216;; -n*) echo 212992;; *) echo \"set $3\";; esac\n", 0o755)
	if out := r.make(true, "^set net.core.wmem_max=4194304$", "-C", "aeron", "provision"); strings.Contains(out, "rmem") {
		t.Error(out)
	}
	if text, err := os.ReadFile(r.path("60-raftrig-aeron.conf")); err != nil || string(text) != "net.core.wmem_max=4194304\n" {
		t.Errorf("%q, %v", text, err)
	}
}
