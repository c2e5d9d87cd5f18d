package serve

import (
	"io"
	"strings"
	"testing"

	"raftrig/record"
)

func TestProfile(t *testing.T) {
	stock := &Stock{
		Flags:       map[string]string{"limit": "7", record.ElectionTimeout: "1s"},
		Unsupported: map[string]string{record.Written: "it always syncs"},
	}
	for _, c := range []struct {
		stock      *Stock
		args, want string
	}{
		{stock, "", "tuned 1 2s"},
		{stock, "-profile stock", "stock 7 1s"},
		{stock, "-limit 1 -profile stock -election-timeout 2s", "stock 1 2s"},
		{stock, "-profile stock -durable written -data d", "-profile stock with -durable written: n/a: it always syncs"},
		{stock, "-profile fast", `-profile "fast": expected stock or tuned`},
		{nil, "-profile stock", "-profile stock: n/a: example has no stock profile"},
	} {
		p, _ := product()
		p.Stock, p.DiskLog = c.stock, "files"
		var got string
		if cmd, err := parse(p, strings.Fields("-id 1 -addr h -peers h "+c.args), io.Discard); err != nil {
			got = err.Error()
		} else {
			s := settings(cmd.flags)
			got = strings.Join([]string{s[record.Profile], s["limit"], s[record.ElectionTimeout]}, " ")
		}
		if got != c.want {
			t.Errorf("%s: %q, want %q", c.args, got, c.want)
		}
	}
}
