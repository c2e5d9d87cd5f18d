package rig

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"raftrig/internal/option/derive"
	"raftrig/internal/testkit/short"
)

// The rules reach the description, and yield to what the user sets.
func TestRulesCompleteTheDescription(t *testing.T) {
	short.Skip(t, "runs make")
	t.Setenv("UNSUPPORTED", "another program's variable")
	home, _ := filepath.Abs("..")
	braft, err := os.ReadFile("../braft/Makefile")
	if err != nil {
		t.Fatal(err)
	}
	const far = `EMULATION={"rtt_us":[250000],"sync_us":[2000]} `
	root := folderWith(t, map[string]string{
		"copy/Makefile": strings.NewReplacer("PRODUCT := braft", "PRODUCT := copy\nMAX_ENTRIES_SIZE = 9\nWINDOW_SETTINGS = own", "UNSUPPORTED = ", "UNSUPPORTED = mine", "include ..", "include "+home).Replace(string(braft)),
	})
	for name, help := range map[string]string{"old": "--port", "new": "--shared"} {
		if err := os.WriteFile(filepath.Join(root, name), []byte("#!/bin/sh\necho "+help+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct{ product, options, field, want string }{
		{"braft", far, "server", "2s -pipeline 64$"},
		{"braft", far + "PIPELINE=2", "server", "2s -pipeline 2$"},
		{"braft", far + "KNOB_FLAGS=", "server", "2s$"},
		{"braft", far, "unsupported", "connect_timeout_ms"},
		{"braft", far + "UNSUPPORTED=", "unsupported", "^$"},
		{"copy", far, "server", "-pipeline 64"},
		{"copy", "", "window-flags", "^-window-writes 9 -window-settings own$"},
		{"copy", "", "unsupported", "^mine$"},
		{"openraft", "PROFILE=stock", "window-flags", "^-window-writes 307200 "},
		{"openraft", "SERVER_VERSION=0.9.26", "window-flags", "^-window-writes 16384 -window-settings max_payload_entries"},
		{"openraft", "WINDOW_WRITES=5", "window-flags", "^-window-writes 5 "},
		{"openraft", "SERVER_FLAGS=--max-payload=1", "window-flags", "^$"},
		{"openraft", "SERVER_BIN=" + root + "/old", "server", `--peers \S+ --voters`},
		{"openraft", "SERVER_BIN=" + root + "/new", "server", "--shared {shared}"},
		{"aeron", "", "shm-mib", "^{FixedMiB:0 PerNodeMiB:784}$"},
		{"aeron", "", "beside-cmd", "{cores} --mtu 8192"},
		{"aeron", far, "server", "--mtu 1408"},
		{"aeron", "PROFILE=stock", "server", "--mtu 1408"},
		{"aeron", "SPIN_IDLE=1", "beside-cmd", "{cores} --profile low-latency --mtu"},
		{"ratis", far, "server", "appends.max=258$"},
		{"raftrs", far, "server", "--rtt-us 250000 --sync-us 0"},
		{"raftrs", far + "DURABLE=synced", "server", "--rtt-us 250000 --sync-us 2000"},
	} {
		p, err := Workspace{Root: root, Home: home}.Product(c.product, strings.Fields(c.options)...)
		if err != nil {
			t.Fatal(err)
		}
		d, err := p.shared.describer.askMake(t.Context(), p.line)
		if err != nil {
			t.Fatal(err)
		}
		got := map[string]string{
			"server":       strings.Join(d.desc.Server.Command, " "),
			"beside-cmd":   strings.Join(d.desc.Sidecar.Command, " "),
			"window-flags": strings.Join(d.desc.Client.Window.Flags(), " "),
			"unsupported":  d.desc.Capabilities.Unsupported,
			"shm-mib":      fmt.Sprintf("%+v", d.desc.Server.SharedMemory),
		}[c.field]
		if !regexp.MustCompile(c.want).MatchString(got) || strings.Contains(got, derive.Placeholder) {
			t.Errorf("%s %s: %s is %q, want %q", c.product, c.options, c.field, got, c.want)
		}
	}
}
