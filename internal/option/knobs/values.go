package knobs

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/text/about"
	"raftrig/internal/text/typed"
	"raftrig/loadgen"
	"raftrig/record"
)

// choose replaces the value of a flag with the word that it matches.
func choose(name string, value *string, words ...string) error {
	word, err := typed.Choice(*value, words...)
	if err != nil {
		return about.Option(Variable(name), loadgen.Usagef("%s=%s: %v", Variable(name), *value, err))
	}
	*value = word
	return nil
}

// chooseValue sets x to the value with that name.
func chooseValue[T fmt.Stringer](flagName string, x *T, name string, values ...T) error {
	var names []string
	for _, v := range values {
		names = append(names, v.String())
	}
	err := choose(flagName, &name, names...)
	if err == nil {
		*x = values[slices.Index(names, name)]
	}
	return err
}

// size is a flag that takes bytes, such as 64, 16k or 1M with powers of 1024, or a weighted mix of
// such sizes.
type size loadgen.Config

func (c *size) String() string { return cmp.Or(c.Sizes.String(), strconv.Itoa(c.Size)) }

func (c *size) Set(s string) error {
	var mix *record.SizeMix
	v, err := typed.Size(s)
	if record.IsSizeMix(s) {
		if mix, err = record.ParseSizeMix(s); err == nil {
			smallest, largest := mix.Range()
			if v = int64(largest); smallest == largest {
				mix = nil
			}
		}
	} else if err != nil && strings.Contains(s, ",") {
		err = fmt.Errorf("%w; a mix has weights, as in 64:90,4k:10", err)
	}
	if err != nil {
		return err
	}
	if v > loadgen.MaxSize {
		return fmt.Errorf("expected at most %d bytes", loadgen.MaxSize)
	}
	c.Size, c.Sizes = int(v), mix
	return nil
}

// fraction is a flag that takes a number from 0 to 1. Any other value, especially NaN, would turn
// its check off.
type fraction float64

func (s *fraction) String() string {
	if s == nil {
		return ""
	}
	return strconv.FormatFloat(float64(*s), 'g', -1, 64)
}

func (s *fraction) Set(text string) error {
	v, err := typed.Share(text)
	if err != nil {
		return err
	}
	*s = fraction(v)
	return nil
}

// duration is a flag that takes 10s, 500ms, or a bare number of seconds.
type duration time.Duration

// Duration sets p to a default, and returns a flag that changes it.
func Duration(p *time.Duration, value time.Duration) flag.Value {
	*p = value
	return (*duration)(p)
}

func (d *duration) String() string {
	if d == nil {
		return ""
	}
	return time.Duration(*d).String()
}

func (d *duration) Set(s string) error {
	v, err := typed.Duration(s)
	if err != nil {
		return err
	}
	if v > loadgen.MaxDuration {
		return fmt.Errorf("expected at most %v", loadgen.MaxDuration)
	}
	*d = duration(v)
	return nil
}

// autoBool is a flag that takes auto or a boolean.
type autoBool struct{ given, on bool }

func (b *autoBool) String() string {
	if b == nil || !b.given {
		return "auto"
	}
	return fmt.Sprint(b.on)
}

func (b *autoBool) Set(text string) (err error) {
	if b.given = !strings.EqualFold(text, "auto"); b.given {
		if b.on, err = typed.Bool(text); err != nil {
			return errors.New("expected auto, 1 or 0")
		}
	}
	return nil
}
