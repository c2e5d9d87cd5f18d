package rig

import (
	"errors"
	"fmt"
	"slices"
	"testing"
)

// A capture takes warnings and kinds from reports, and never from the words of a line.
func TestCaptureReadsReports(t *testing.T) {
	var warnings []string
	said := Capture{Warning: func(line string) { warnings = append(warnings, line) }}
	s := said.Streams(nil)
	s.warn("etcd ignores DURABLE")
	fmt.Fprintln(s.Stderr, "warning: etcd has only printed this: unsupported operation")
	if err := said.Explain(ExitError(1)); errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("got the kind %v from %q, want none", errors.ErrUnsupported, err)
	}
	fmt.Fprintln(s.Stderr, `{"error_code":"unsupported"}`+"\netcd-client: no transfer")
	if err := said.Explain(ExitError(1)); !errors.Is(err, errors.ErrUnsupported) || err.Error() != "etcd-client: no transfer" {
		t.Errorf("got %#v, want the client's message and kind", err)
	}
	if want := []string{"warning: etcd ignores DURABLE"}; !slices.Equal(warnings, want) {
		t.Errorf("got the warnings %q, want %q", warnings, want)
	}
}
