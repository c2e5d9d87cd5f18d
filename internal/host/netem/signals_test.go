package netem

import (
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"
)

func TestCommandGetsEachInterruptOnce(t *testing.T) {
	const group = unix.SIGINT
	for name, c := range map[string]struct{ got, want []os.Signal }{
		"Ctrl-C":                {[]os.Signal{group, interruptReport}, nil},
		"Ctrl-C reported first": {[]os.Signal{interruptReport, group}, nil},
		"kill":                  {[]os.Signal{interruptReport}, []os.Signal{unix.SIGINT}},
		"Ctrl-C and kill":       {[]os.Signal{group, interruptReport, interruptReport}, []os.Signal{unix.SIGINT}},
		"SIGTERM":               {[]os.Signal{unix.SIGTERM}, []os.Signal{unix.SIGTERM}},
	} {
		synctest.Test(t, func(t *testing.T) {
			got := make(chan os.Signal)
			go func() {
				for _, sig := range c.got {
					got <- sig
					time.Sleep(groupDelay / 2)
				}
				time.Sleep(time.Second)
				close(got)
			}()
			var sent []os.Signal
			passOn(got, func(sig os.Signal) error { sent = append(sent, sig); return nil })
			if !slices.Equal(sent, c.want) {
				t.Errorf("%s: sent %v, want %v", name, sent, c.want)
			}
		})
	}
}
