package cli

import (
	"context"
	"strings"
	"testing"

	"raftrig/loadgen"
)

// misconfigured turns its clients' failures into usage errors.
type misconfigured struct{ loadgen.System }

func (s misconfigured) Dial(w loadgen.Wiring) (loadgen.Client, error) {
	fail := w.Fail
	w.Fail = func(error) { fail(loadgen.Usagef("HTTP_READ is wrong")) }
	return s.System.Dial(w)
}

// The nodes' digests differ, which would otherwise be a violation.
func TestMisconfiguredClientBlamesNoServer(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	for _, line := range []string{"-breaks -warmup 0 -measure 1s -pace park -idle kernel", "verify"} {
		p := product()
		open := p.Open
		p.Open = func(ctx context.Context, hosts []string) (loadgen.System, error) {
			s, err := open(ctx, hosts)
			return misconfigured{s}, err
		}
		var stdout, stderr strings.Builder
		status := Main(p, append(strings.Fields(line), "-differs", "-out", dir), &stdout, &stderr)
		if status == 0 || !strings.HasSuffix(stderr.String(), ": HTTP_READ is wrong\n") || strings.Contains(stdout.String(), "VIOLATED") {
			t.Errorf("%s: status %d\n%s%s", line, status, &stdout, &stderr)
		}
	}
}
