package raftrigcmd

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"

	"raftrig/internal/option"
	"raftrig/internal/render"
	"raftrig/rig"
)

// console is where one command writes its progress and its result. It is a value: a command can
// redirect its copy without affecting the next one.
type console struct {
	rig.Streams
	*messages
}

func newConsole(s rig.Streams) console { return console{s, &messages{stderr: s.Stderr}} }

// redirect also moves the messages of all copies.
func (c *console) redirect(stdout, stderr io.Writer) {
	c.Stdout, c.Stderr, c.messages.stderr = stdout, stderr, stderr
}

func (c console) printf(format string, args ...any) { fmt.Fprintf(c.Stdout, format, args...) }

// aside returns the streams for a program after which the command goes on. Its result is not the command's.
func (c console) aside() rig.Streams {
	streams := c.Streams
	streams.Last, streams.Result = false, nil
	return streams
}

// forJSON reserves the standard output for results if the command line has FORMAT=json.
// Whatever is not written as a result then goes to the standard error.
func (c console) forJSON(options option.Set) console {
	if options.Given(option.FORMAT) && options.Text(option.FORMAT) == "json" && c.Result == nil {
		c.Result, c.Stdout = c.Stdout, c.Stderr
	}
	return c
}

// reservingStdoutForCSV returns the console for one of the goals. If the timeline is among them and the command
// line has FORMAT=csv, the standard output is reserved for CSV.
func (c console) reservingStdoutForCSV(options option.Set, goals []goal, this goal) console {
	isTimeline := func(g goal) bool { return g.command == "timeline" }
	switch {
	case options.For("timeline").Text(option.FORMAT) != "csv" || !slices.ContainsFunc(goals, isTimeline):
	case isTimeline(this):
		c.Result, c.Stdout = c.Stdout, c.Stderr
	case !slices.Contains(option.Formats(this.command), "csv"):
		c.Stdout, c.Last = c.Stderr, false
	}
	return c
}

// writeResult writes a command's result in a format.
func (c console) writeResult(format string, result render.Result) error {
	return render.Write(c.ToResult().Stdout, format, result)
}

// writeAny writes a command's result, if it has one, and passes on its error.
func (c console) writeAny(options option.Set, result render.Result, err error) error {
	if result == nil {
		return err
	}
	format, _ := options.Format() // a command that may refuse one has done so
	return cmp.Or(c.writeResult(format, result), err)
}

// writeJSON writes v only if the result is wanted as JSON.
func (c console) writeJSON(v any) error {
	if c.Result == nil {
		return nil
	}
	return render.JSON(c.Result, v)
}

// collectJSON writes the JSON results of the programs that run starts as one array.
func (c console) collectJSON(run func(rig.Streams) error) error {
	var documents bytes.Buffer
	streams := c.aside()
	if c.Result != nil {
		streams.Result = &documents
	}
	err := run(streams)
	results := []json.RawMessage{}
	for d := json.NewDecoder(&documents); ; {
		var one json.RawMessage
		if end := d.Decode(&one); end == io.EOF {
			break
		} else if end != nil {
			return cmp.Or(err, end)
		}
		results = append(results, one)
	}
	return cmp.Or(err, c.writeJSON(results))
}
