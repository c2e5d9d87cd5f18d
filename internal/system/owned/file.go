package owned

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"regexp"
	"slices"
)

// Kind is a kind of file that raftrig writes.
type Kind struct {
	name  string
	start string // matches within the first headBytes
	// streamed files are written in place, so they may be links, pipes or devices.
	streamed bool
}

// The kinds of output. A pattern must continue to match what earlier releases wrote.
var (
	Record      = Kind{name: "a record", start: `^\{\s*"schema": ?\d+,\s*"product":`}
	Figures     = Kind{name: "a file of figures", start: `^\{\s*"product":`}
	Calibration = Kind{name: "a calibration", start: `^\{\s*"at": "[^"]*",\s*"s":`}
	Page        = Kind{name: "a report", start: `<meta name="generator" content="raftrig">`}
	Chart       = Kind{name: "a chart", start: `^(<svg [^>]*>)?<svg xmlns="[^"]*" class="chart[^>]* role="img">`}
	Diagram     = Kind{name: "a diagram", start: `<title>Porcupine</title>`}
	IntervalLog = Kind{name: "a histogram log", start: `^# latency from the scheduled `, streamed: true}
	Percentiles = Kind{name: "a percentile table", start: `^ +Value +Percentile TotalCount `, streamed: true}
	// Profile is an execution trace, or has the gzip header of package pprof.
	Profile = Kind{name: "a profile", start: `^go 1\.\d+ trace|^\x1f.\x08\x00{5}\x04`, streamed: true}
)

const headBytes = 4096

// At reports whether path is a file of this kind.
func (k Kind) At(path string) bool {
	if info, err := k.stat(path); err != nil || !info.Mode().IsRegular() {
		return false
	}
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	head, err := io.ReadAll(io.LimitReader(f, headBytes))
	return err == nil && regexp.MustCompile(k.start).Match(head)
}

func (k Kind) stat(path string) (fs.FileInfo, error) {
	if k.streamed {
		return os.Stat(path)
	}
	return os.Lstat(path)
}

// Check fails if writing a file of this kind to path would destroy anything else. An empty file, as
// from mktemp, may be replaced. What prevents a write is left for that write to report.
func (k Kind) Check(path string) error {
	info, err := k.stat(path)
	if err != nil || info.IsDir() || info.Size() == 0 && (k.streamed || info.Mode().IsRegular()) || k.At(path) {
		return nil
	}
	return fmt.Errorf("%s is not %s that raftrig wrote, and was not changed: move it away, or choose another name", path, k.name)
}

// CheckHistograms checks both files of HDR_OUT.
func CheckHistograms(prefix string) error {
	log, table := prefix+".hlog", prefix+".hgrm"
	if err := IntervalLog.Check(log); err != nil {
		return err
	}
	kind := Percentiles
	if !IntervalLog.At(log) { // other tools write the same table
		kind.start = `^$`
	}
	return kind.Check(table)
}

// SetAside renames a file that is of none of these kinds to the first free name of PATH.1, PATH.2
// and so on. It is for a write that must not be refused, such as that of a finished run.
func SetAside(path string, replaceable ...Kind) error {
	if info, err := os.Lstat(path); err != nil || info.IsDir() || slices.ContainsFunc(replaceable, func(k Kind) bool { return k.At(path) }) {
		return nil
	}
	for n := 1; ; n++ {
		aside := fmt.Sprint(path, ".", n)
		if _, err := os.Lstat(aside); errors.Is(err, fs.ErrNotExist) {
			return os.Rename(path, aside)
		} else if err != nil {
			return err
		}
	}
}
