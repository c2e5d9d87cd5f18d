package rig

import (
	"encoding/json"
	"fmt"

	"raftrig/internal/option"
	"raftrig/record"
)

// printf writes a part of the command's output.
func (s Streams) printf(format string, args ...any) {
	if s.Stdout != nil {
		fmt.Fprintf(s.Stdout, format, args...)
	}
}

// notef writes a line to the standard error.
func (s Streams) notef(format string, args ...any) {
	if s.Stderr != nil {
		fmt.Fprintf(s.Stderr, format+"\n", args...)
	}
}

// announcef tells the user what raftrig does unasked. With JSON=1 a program reads the standard
// error, so the line has the form of a client's progress.
func (s Streams) announcef(options option.Set, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if s.Stderr != nil && options.On(option.JSON) {
		_ = json.NewEncoder(s.Stderr).Encode(record.Progress{Line: text})
		return
	}
	s.notef("raftrig: %s", text)
}
