package publish

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"raftrig/internal/report/chart"
	"raftrig/internal/study/groups"
)

// groups publishes the comparison with many Raft groups. Its file has the cells of each set in
// order, and a line that describes their setting.
func (f files) groups(dir string) error {
	path := filepath.Join(dir, "trials/groups.jsonl")
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	var cells groups.Set
	var setting string
	for text := range bytes.Lines(data) {
		var line struct {
			Kind, Setting string
			groups.Cell
		}
		if err := json.Unmarshal(text, &line); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		if setting = cmp.Or(line.Setting, setting); line.Kind == "cell" {
			cells = append(cells, line.Cell)
		}
	}
	if cells == nil {
		return nil
	}
	f[filepath.Join(dir, "groups.svg")] = chart.LinesOf(cells.Chart(setting, groups.IdleCPU, groups.Throughput, groups.LongestOutage, groups.RestartAll)).File()
	for _, q := range groups.Questions {
		if q.Marker != "" {
			err = cmp.Or(err, f.table(filepath.Join(dir, "../docs/groups-results.md"), q.Marker, cells.Tables(q)...))
		}
	}
	return err
}
