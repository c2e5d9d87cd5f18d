package rig

import (
	"encoding/json"
	"fmt"

	"raftrig/internal/option"
	"raftrig/internal/system/exit"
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

// warn prints a warning about a product's servers, or hands it to the Capture that reads this
// process or one above it.
func (s Streams) warn(text string) {
	line := "warning: " + text
	if s.Stderr != nil && (s.captured || exit.Reports()) {
		_ = json.NewEncoder(s.Stderr).Encode(warningLine{line})
		return
	}
	s.notef("%s", line)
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

// announceWait is announcef for a wait, which a Capture also gets as progress.
func (s Streams) announceWait(options option.Set, text string) {
	if s.captured {
		options = options.With(option.JSON.Is(1))
	}
	s.announcef(options, "%s", text)
}
