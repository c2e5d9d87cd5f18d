package run

import (
	"encoding/json"
	"fmt"
	"io"
	"sync"

	"raftrig/internal/run/clienterror"
	"raftrig/internal/text/secret"
	"raftrig/record"
)

// console writes a run's notes and progress to the standard error. It is safe for concurrent use.
type console struct {
	out     io.Writer
	product string
	json    bool // progress is for a program, as values of record.Progress

	mu sync.Mutex
}

func newConsole(o Options) *console {
	return &console{out: o.Stderr, product: o.Target.Product.Name, json: o.JSON}
}

// note prints a remark for the user.
func (c *console) note(text string) { c.line(c.product + "-client: " + text) }

// noteWait reports a wait, which a program must learn of too.
func (c *console) noteWait(text string) {
	if c.json {
		c.progress(record.Progress{Line: text})
	} else {
		c.note(text)
	}
}

// refusal reports the kind of an error to a program, which then need not interpret the message.
func (c *console) refusal(err error) {
	if code := clienterror.Code(err); c.json && code != "" {
		c.progress(record.Progress{ErrorCode: code})
	}
}

func (c *console) line(text string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	fmt.Fprintln(record.Printable(c.out), secret.Hide(text))
}

func (c *console) progress(p record.Progress) {
	c.mu.Lock()
	defer c.mu.Unlock()
	p.Line = secret.Hide(p.Line)
	_ = json.NewEncoder(c.out).Encode(p)
}
