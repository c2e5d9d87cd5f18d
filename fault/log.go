package fault

import (
	"context"
	"time"
)

// LogReader is a Maker that can read the nodes' logs.
type LogReader interface {
	// LogTail returns the last lines of a node's log, safe to print, or nothing if the
	// log cannot be read.
	LogTail(ctx context.Context, node int) []string
}

// LogTail implements LogReader.
func (f *Fleet) LogTail(ctx context.Context, node int) []string {
	ctx, cancel := context.WithTimeout(ctx, askTimeout+askTimeout/10)
	defer cancel()
	var lines []string
	if err := f.call(ctx, "LogTail", node, &lines, func() {}); err != nil {
		return nil // lines may still be written to
	}
	return lines
}

// LogTail serves Fleet.LogTail.
func (s *service) LogTail(node int, lines *[]string) error {
	ctx, cancel := context.WithTimeout(s.there, askTimeout)
	defer cancel()
	if m, ok := s.maker.(LogReader); ok {
		*lines = m.LogTail(ctx, node)
	}
	return nil
}

// RecentLogReader is a Maker that can read what the nodes have logged lately.
type RecentLogReader interface {
	// RecentLogs returns, by node and in order, the ends of the log files that were written to within
	// some time. Known secrets are masked. A node whose logs cannot be read is missing.
	RecentLogs(ctx context.Context, within time.Duration) map[int][]string
}

// RecentLogs implements RecentLogReader.
func (f *Fleet) RecentLogs(ctx context.Context, within time.Duration) map[int][]string {
	ctx, cancel := context.WithTimeout(ctx, askTimeout+askTimeout/10)
	defer cancel()
	var files map[int][]string
	if err := f.call(ctx, "RecentLogs", within, &files, func() {}); err != nil {
		return nil // files may still be written to
	}
	return files
}

// RecentLogs serves Fleet.RecentLogs.
func (s *service) RecentLogs(within time.Duration, files *map[int][]string) error {
	ctx, cancel := context.WithTimeout(s.there, askTimeout)
	defer cancel()
	if m, ok := s.maker.(RecentLogReader); ok {
		*files = m.RecentLogs(ctx, within)
	}
	return nil
}
