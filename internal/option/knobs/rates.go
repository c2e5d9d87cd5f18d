package knobs

import (
	"errors"
	"fmt"
	"math"
	"strings"

	"raftrig/internal/fault"
	"raftrig/internal/text/about"
	"raftrig/internal/text/typed"
	"raftrig/loadgen"
	"raftrig/record"
)

// rate is a flag that takes a constant rate, such as 150k, or a ramp, such as 10k..100k.
type rate loadgen.Config

func (r *rate) String() string {
	if r == nil || r.Rate == 0 {
		return ""
	}
	return Offered(loadgen.Config(*r)).RateText()
}

func (r *rate) Set(s string) (err error) {
	from, to, ramp := strings.Cut(s, "..")
	r.Change = nil
	if r.Rate, err = typed.Rate(from); err != nil || !ramp {
		return err
	}
	r.Change = new(loadgen.RateChange)
	// "10...5k" is a typing error and not a ramp to 0.5k.
	r.Change.RampTo, err = typed.Rate(to)
	if to == "" || strings.HasPrefix(to, ".") || err == nil && r.Change.RampTo == r.Rate {
		return errors.New("expected a ramp between two different rates, such as 10k..100k")
	} else if err != nil {
		return fmt.Errorf("the end of the ramp: %w", err)
	}
	return nil
}

// Offered returns the rate of a configuration, and the end of its ramp, as a record has them.
func Offered(c loadgen.Config) record.Knobs {
	k := record.Knobs{Rate: c.Rate}
	if c.Change != nil {
		k.RampTo = c.Change.RampTo
	}
	return k
}

// resolveSpikes moves the script's rate steps into the schedule, and reports whether the script
// injects any fault. A script's errors are reported later, when the cluster's size is known.
func (k *Knobs) resolveSpikes() (injects bool, err error) {
	if k.Faults == "" {
		return false, nil
	}
	if k.Change != nil {
		return false, about.Option("RATE", loadgen.Usagef("RATE=%s: a ramp cannot be combined with FAULTS; use a constant rate", Offered(k.Config).RateText()))
	}
	steps, err := fault.Read(k.Faults, math.MaxInt)
	if err != nil {
		return true, nil
	}
	k.Faults = steps.String() // a file is read only once
	var spikes []loadgen.Spike
	for _, s := range steps {
		if s.Fault.Kind == fault.Spike {
			spikes = append(spikes, loadgen.Spike{At: s.At, For: s.For, Rate: s.RateFrom(k.Rate)})
		}
	}
	if spikes != nil {
		k.Change = &loadgen.RateChange{Spikes: spikes}
	}
	return len(spikes) < len(steps), nil
}
