package etcdraft

import "io"

// bytesPerSync is the default of CockroachDB's kv.snapshot_sst.sync_size. All adapters that write
// their own snapshots use it.
const bytesPerSync = 512 << 10

// syncingWriter syncs after every bytesPerSync, so that a large file never has a backlog for which
// the log's syncs must wait. The caller syncs the rest.
type syncingWriter struct {
	io.Writer
	sync     func() error
	unsynced int
}

// Write implements io.Writer.
func (w *syncingWriter) Write(p []byte) (written int, err error) {
	for written < len(p) && err == nil {
		var n int
		n, err = w.Writer.Write(p[written:min(len(p), written+bytesPerSync-w.unsynced)])
		written, w.unsynced = written+n, w.unsynced+n
		if err == nil && w.unsynced == bytesPerSync {
			w.unsynced, err = 0, w.sync()
		}
	}
	return written, err
}
