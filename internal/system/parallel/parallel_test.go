package parallel

import (
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// The first call ends last, which would be a deadlock if the calls ran one after another.
func TestTryKeepsTheOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		failed := make(chan struct{})
		got, errs := Try([]int{1, 2}, func(n int) (int, error) {
			if n == 2 {
				close(failed)
				return 0, io.EOF
			}
			<-failed
			return 10 * n, nil
		})
		if !slices.Equal(got, []int{10, 0}) || !slices.Equal(errs, []error{nil, io.EOF}) {
			t.Errorf("got %v, %v", got, errs)
		}
	})
}

// Each call takes a second, except the one that fails, so its time shows its batch.
func TestBounded(t *testing.T) {
	for _, c := range []struct {
		failing int
		ended   []int // in seconds
		err     error
	}{{-1, []int{1, 1, 2, 2, 3}, nil}, {3, []int{1, 1, 2, 0, 0}, io.EOF}} {
		synctest.Test(t, func(t *testing.T) {
			start, ended := time.Now(), make([]int, 5)
			err := Bounded(len(ended), 2, func(i int) error {
				if time.Sleep(time.Second / 2); i == c.failing {
					return io.EOF
				}
				time.Sleep(time.Second / 2)
				ended[i] = int(time.Since(start).Seconds())
				return nil
			})
			if err != c.err || !slices.Equal(ended, c.ended) {
				t.Errorf("call %d fails: %v, and the calls ended at %v", c.failing, err, ended)
			}
		})
	}
}
