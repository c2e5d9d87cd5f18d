package about

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"testing"
)

func TestMarksSurviveWrapping(t *testing.T) {
	rate, size := Option("RATE", io.EOF), Option("SIZE", errors.New("too large"))
	for name, c := range map[string]struct {
		err  error
		want []string
	}{
		"nil":        {Option("RATE", nil), nil},
		"words only": {errors.New("RATE=0: expected more"), nil},
		"wrapped":    {fmt.Errorf("node 1: %w", rate), []string{"RATE"}},
		"joined":     {errors.Join(size, rate, Option("SIZE", rate)), []string{"SIZE", "RATE"}},
		"quoted":     {Quoting(fmt.Errorf("%d: %v", 1, rate), []any{1, rate}), []string{"RATE"}},
	} {
		if got := Options(c.err); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
	if !errors.Is(rate, io.EOF) || rate.Error() != io.EOF.Error() {
		t.Errorf("got %q, want the marked error's kind and message", rate)
	}
}
