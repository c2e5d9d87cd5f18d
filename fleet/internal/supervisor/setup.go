package supervisor

import (
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"raftrig/fleet/internal/files"
	"raftrig/fleet/internal/inventory"
	"raftrig/fleet/internal/wire"
	"raftrig/internal/started"
)

// applied is the content of nodeN.setup. It stays valid while the node is restarted with the same command.
type applied struct {
	Argv     []string
	Data     string
	Declared *started.Declared
}

func (l *Host) applied(n inventory.Node, argv []string) (a applied) {
	text, _ := os.ReadFile(l.File(n, ".setup"))
	if json.Unmarshal(text, &a) != nil || !slices.Equal(a.Argv, argv) {
		return applied{}
	}
	return a
}

// setUp writes a node's configuration file, and creates and returns its data folder. A restart
// has no Setup, and finds the file as it was.
func (l *Host) setUp(req wire.Request, argv []string) (data string, err error) {
	s, x := req.Command.Setup, l.expander(req)
	if s == nil {
		if data = l.applied(req.Node, argv).Data; data != "" {
			_ = makeDurably(data) // on a full disk, the server's own reaction is under test
		}
		return data, nil
	}
	if s.Data != "" {
		folder, err := x.Expand([]string{s.Data})
		if err != nil {
			return "", err
		}
		data = folder[0]
		if err := makeDurably(data); err != nil {
			return "", err
		}
	}
	if s.File != "" {
		if err := writeConfig(x); err != nil {
			return "", err
		}
	}
	return data, files.Replace(l.File(req.Node, ".setup"), 0o600, func(w io.Writer) error {
		return json.NewEncoder(w).Encode(applied{argv, data, &s.Declared})
	})
}

func writeConfig(x inventory.Expander) error {
	text, err := x.Config()
	if err != nil {
		return err
	}
	dir := filepath.Dir(x.ConfigFile())
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700)); err != nil {
		return err
	}
	return os.WriteFile(x.ConfigFile(), []byte(text), 0o600)
}

// configDiffers reports whether the request would give the node another file than it has.
func (l *Host) configDiffers(req wire.Request) bool {
	x := l.expander(req)
	if x.Setup == nil || x.Setup.File == "" {
		return false
	}
	want, _ := x.Config()
	have, _ := os.ReadFile(x.ConfigFile())
	return string(have) != want
}

// makeDurably creates a folder that survives a power failure, whose loss would be blamed on the server.
func makeDurably(dir string) error {
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := makeDurably(filepath.Dir(dir)); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	parent, err := os.Open(filepath.Dir(dir))
	if err != nil {
		return err
	}
	return errors.Join(parent.Sync(), parent.Close())
}
