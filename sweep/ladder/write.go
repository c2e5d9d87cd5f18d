package ladder

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/render/cell"
	figure "raftrig/internal/results/table"
	"raftrig/internal/text/textfile"
	"raftrig/record"
)

// column of a CSV file with the field of a row that it is read into.
type column struct {
	name  string
	value any // *string, *float64, *int64 or *int
}

// columns of a row but those of its settings.
func (r *Row) columns() []column {
	return []column{
		{"product", &r.Product}, {"mode", &r.Mode}, {"offered", &r.Offered}, {"threads", &r.Threads}, {"achieved", &r.Achieved},
		{"p50_us", &r.P50US}, {"p99_us", &r.P99US}, {"dropped", &r.Dropped}, {"measure_s", &r.MeasureS},
		{"p999_us", &r.P999US}, {"max_us", &r.MaxUS}, {"lag_p50_us", &r.LagP50US}, {"lag_p99_us", &r.LagP99US},
		{"reads_p50_us", &r.ReadsP50US}, {"reads_p99_us", &r.ReadsP99US}, {"writes_p50_us", &r.WritesP50US}, {"writes_p99_us", &r.WritesP99US},
		{"leader_cpu_us", &r.LeaderCPUUS}, {"other_cpu_us", &r.OtherCPUUS}, {"disk_b", &r.DiskB}, {"nodes_b", &r.NodesB}, {"memory_mb", &r.MemoryMB},
		{"slo", &r.SLO},
		{"failed", &r.Failed}, {"unanswered", &r.Unanswered}, {"verdict", &r.Verdict}, {"started", &r.Started}, {"repeat", &r.Repeat}, {"record", &r.Record},
	}
}

// fields of the row, with their names.
func (r Row) fields() (names, fields []string) {
	for _, c := range r.columns() {
		text := ""
		switch p := c.value.(type) {
		case *string:
			text = *p
		case *float64:
			text = number(*p)
		case *int64:
			text = strconv.FormatInt(*p, 10)
		case *int:
			text = strconv.Itoa(*p)
		}
		names, fields = append(names, c.name), append(fields, text)
	}
	for _, name := range record.Columns {
		names, fields = append(names, name), append(fields, r.Settings.Column(name))
	}
	syncs := ""
	if !math.IsNaN(r.SyncsPerWrite) { // large batches need more than three decimals
		syncs = strconv.FormatFloat(r.SyncsPerWrite, 'f', -1, 64)
	}
	slo := r.cells().slo
	// These are last, so that the older columns keep their positions.
	names, fields = append(names, "jit", "bounds", "syncs_per_write", "client_cpu_us", "slo_percentile", "slo_us", "slo_bounds", "served_p50_us", "served_p99_us", "slo_confounder"),
		append(fields, r.JIT, r.Bounds, syncs, number(r.ClientCPUUS), slo.percentiles, slo.us, slo.bounds,
			number(cmp.Or(r.ServedP50US, math.NaN())), number(cmp.Or(r.ServedP99US, math.NaN())), slo.confounder)
	furtherNames, furtherFields := r.cells().further.fields(figure.Further(nil))
	return append(names, furtherNames...), append(fields, furtherFields...)
}

// Write replaces a CSV file with the rows of one sweep, whose records it names from the file's folder.
func Write(path string, rows []Row) error {
	rows = slices.Clone(rows)
	for i := range rows {
		rows[i].File, rows[i].Line = path, i+2
	}
	dir, err := filepath.Abs(filepath.Dir(path))
	if err = cmp.Or(err, Check(rows)); err != nil {
		return fmt.Errorf("%v; the file was not written", err) // no InputError, because the rows are not the user's
	}
	names, _ := Row{}.fields()
	table := [][]string{names}
	for _, row := range rows {
		whole, _ := filepath.Abs(row.Record) // it fails only where that of dir has
		row.Record, _ = filepath.Rel(dir, whole)
		_, fields := row.fields()
		table = append(table, fields)
	}
	var b bytes.Buffer
	if err := cell.WriteCSV(&b, table...); err != nil {
		return err
	}
	return record.WriteFile(path, b.Bytes())
}

// Append adds a row to the CSV file of a plan, creating the file if necessary. The row
// must belong to the same sweep as the existing ones, and is written in the file's own
// columns. The file is replaced atomically and synced, so it always holds whole rows.
func Append(path string, row Row) error {
	names, fields := row.fields()
	data, err := textfile.Read(path, maxFileBytes)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		data = []byte(strings.Join(names, ",") + "\n")
	case err != nil:
		return fmt.Errorf("%s: the row was not added: %w", path, err)
	default:
		t, err := openTable(path, data)
		if err != nil || t.delimiter != ',' || !slices.Contains(t.header, "repeat") || !slices.Contains(t.header, "record") || data[len(data)-1] != '\n' {
			return &InputError{path, 1, "not a comma-separated file that a plan wrote, or truncated; it was not changed: choose another name"}
		}
		rows, err := parseCSV(path, data)
		if err != nil {
			return err
		}
		row.File, row.Line = path, bytes.Count(data, []byte("\n"))+1
		if err := Check(append(rows, row)); err != nil {
			return err
		}
		placed := make([]string, len(t.header))
		for i, name := range names {
			if at, ok := t.columns[name]; ok {
				placed[at] = fields[i]
			}
		}
		fields = placed
	}
	b := bytes.NewBuffer(data)
	if err = cell.WriteCSV(b, fields); err == nil {
		err = record.WriteFile(path, b.Bytes())
	}
	if err != nil {
		return fmt.Errorf("%s: the row was not added: %w", path, err)
	}
	return nil
}
