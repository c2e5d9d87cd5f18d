// Package agent serves requests on this host, in process or over stdin and stdout.
package agent

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/host/wire"
)

// Agent serves one call of a fleet on another host: it reads the call from
// stdin, does on this host what it asks for, and answers on stdout. The end of
// stdin ends a call that is under way. root is raftrig's folder here. It
// returns an error when there was no call; what went wrong in one is its answer.
func Agent(stdin io.Reader, stdout io.Writer, root string) error {
	out := &wire.FrameWriter{W: stdout}
	if err := out.Write(wire.Frame{Agent: wire.Protocol}); err != nil {
		return err
	}
	lines := bufio.NewScanner(stdin)
	lines.Buffer(make([]byte, 0, 64<<10), wire.MaxFrameBytes)
	if !lines.Scan() {
		return errors.New("agent: no request: this is an internal command that fleet runs on other hosts")
	}
	req, err := wire.ParseRequest(lines.Bytes())
	if err != nil {
		return fmt.Errorf("agent: %w", err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	heard := func() {}
	signals, answers := make(chan unix.Signal), make(chan []byte)
	if req.Verb == "hold" || req.Verb == "lease" || req.Leased { // a fault or a leased node may not outlive a caller that has vanished
		silence := wire.AliveSeconds * wire.AliveCount * time.Second
		silent := time.AfterFunc(silence, cancel)
		defer silent.Stop()
		heard = func() { silent.Reset(silence) }
	}
	go func() {
		defer cancel()
		for lines.Scan() {
			c, err := wire.ParseControl(lines.Bytes())
			if err != nil {
				return
			}
			heard()
			if c.Signal != 0 {
				select {
				case signals <- c.Signal:
				case <-ctx.Done():
				}
			}
			if len(c.Answer) > 0 {
				select {
				case answers <- c.Answer:
				case <-ctx.Done():
				}
			}
		}
	}()
	req.Signals, req.Answers = signals, answers
	req.Said = out.Output(func(b []byte) wire.Frame { return wire.Frame{Said: b} })
	req.Stdout = out.Output(func(b []byte) wire.Frame { return wire.Frame{Stdout: b} })
	req.Stderr = out.Output(func(b []byte) wire.Frame { return wire.Frame{Stderr: b} })
	used(root)
	defer Every(ctx, UseEvery(), func(context.Context) { used(root) })()
	var rep wire.Reply
	l, err := NewHost(root, req.Dir, "")
	if err == nil {
		err = checkNames(ctx, req, net.DefaultResolver.LookupHost)
	}
	if err == nil {
		rep, err = l.Do(ctx, req)
	}
	rep.SetErr(err)
	return out.Write(wire.Frame{Reply: &rep})
}
