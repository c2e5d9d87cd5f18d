package kv

import (
	"io"
)

// MaxSnapshot bounds a snapshot from a peer in bytes. It is twice the largest state that
// the rig writes, because earlier runs may have left other keys.
const MaxSnapshot = 2 << 30

// Reader returns the snapshot's encoding as a stream, which the caller must close.
// Map.Restore recognizes an unread one and shares its values instead of copying them.
func (s *Snapshot) Reader() io.ReadCloser { return &snapshotReader{snapshot: s} }

type snapshotReader struct {
	snapshot *Snapshot
	pipe     *io.PipeReader // nil until the first Read
}

// Read implements io.Reader.
func (r *snapshotReader) Read(p []byte) (int, error) {
	if r.pipe == nil {
		var w *io.PipeWriter
		r.pipe, w = io.Pipe()
		go func() {
			_, err := r.snapshot.WriteTo(w)
			w.CloseWithError(err)
		}()
	}
	return r.pipe.Read(p)
}

// Close implements io.Closer.
func (r *snapshotReader) Close() error {
	if r.pipe == nil {
		return nil
	}
	return r.pipe.Close()
}

// Decoder decodes a snapshot while it is written to it, so that the encoding is never in
// memory as a whole. The caller must call Finish, also to abandon it.
type Decoder struct {
	pipe     *io.PipeWriter
	done     chan struct{}
	snapshot *Snapshot
	err      error
}

// NewDecoder returns a Decoder that expects the start of a snapshot.
func NewDecoder() *Decoder {
	r, w := io.Pipe()
	d := &Decoder{pipe: w, done: make(chan struct{})}
	go func() {
		defer close(d.done)
		m := new(Map) // Restore sets all of it
		if d.err = m.Restore(&io.LimitedReader{R: r, N: MaxSnapshot}); d.err == nil {
			d.snapshot = m.Snapshot()
		}
		r.CloseWithError(d.err)
	}()
	return d
}

// Write implements io.Writer. It fails once the snapshot is known to be damaged.
func (d *Decoder) Write(p []byte) (int, error) { return d.pipe.Write(p) }

// Finish ends the input and returns the snapshot, or an error if it is damaged or incomplete.
func (d *Decoder) Finish() (*Snapshot, error) {
	d.pipe.Close()
	<-d.done
	return d.snapshot, d.err
}
