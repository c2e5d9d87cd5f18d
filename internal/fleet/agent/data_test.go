package agent

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/host/inventory"
	"raftrig/internal/host/wire"
	"raftrig/internal/system/owned"
)

// Locally no request is encoded, so only this shows that the action and its answer reach another host.
func TestAgentRemovesOnlyClaimedData(t *testing.T) {
	root := t.TempDir()
	t.Setenv(stateEnv, t.TempDir())
	fill := func(folder string) {
		if err := os.MkdirAll(filepath.Join(root, folder, "log"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	fill("users2")
	for _, action := range []owned.DataAction{owned.ClaimData, owned.RemoveData} {
		request, _ := json.Marshal(wire.Request{ // these types cannot fail
			Protocol: wire.Protocol, Verb: "data", Dir: "run", Node: inventory.Node{ID: 2}, Data: action, Paths: []string{"ours{id}", "users{id}"},
		})
		var reply strings.Builder
		if err := Agent(bytes.NewReader(append(request, '\n')), &reply, root); err != nil {
			t.Fatal(err)
		}
		if want := `"foreign":["users2"]`; !strings.Contains(reply.String(), want) {
			t.Errorf("%s: got %s, want %s in it", action, &reply, want)
		}
		if action == owned.ClaimData {
			fill("ours2")
		}
	}
	got, _ := filepath.Glob(filepath.Join(root, "*2*"))
	if want := []string{filepath.Join(root, "users2")}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
