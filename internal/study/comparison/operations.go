package comparison

import (
	"errors"
	"flag"

	"raftrig/internal/results/figures"
	"raftrig/internal/study"
	"raftrig/record"
	"raftrig/sweep/operations"
)

func init() { definitions["operations"] = defineOperations }

func defineOperations(f *flag.FlagSet) planner {
	o := &operations.Plan{State: operations.DefaultState, Size: operations.DefaultSize}
	only := f.String("only", "", "run only these `operations`, separated by commas: replace-follower, replace-leader, rolling-restart, cold-start, spike")
	bytesFlag(f, &o.State, "state", "`size` of the preloaded state (default 256M)")
	bytesFlag(f, &o.Size, "size", "`size` of a value (default 1k)")
	RateFlag(f, &o.Rate, "rate", "offered `rate` (default half of each product's sustained rate)")
	folder := f.String("figures", "", "`folder` of figures that keeps the records")
	return func(c *command) (_ *study.Plan, err error) {
		own := c.given(append([]string{"SIZE"}, c.refuses...)...) // the size has a flag
		switch o.Operations, err = operations.Parse(*only); {
		case err != nil:
			return nil, study.Usagef("ONLY: %v", err)
		case own != "":
			return nil, study.Usagef("%s: operations sets this itself; STATE selects the size of the state", own)
		case c.given("DURABLE") == "DURABLE="+record.Memory:
			return nil, study.Usagef("DURABLE=memory: a restarted node needs its log; use written or synced")
		case o.State > 1<<30:
			return nil, study.Usagef("STATE: use at most 1G")
		}
		_, subjects, err := c.subjects()
		if err != nil {
			return nil, err
		}
		o.Progress = c.Stderr
		return c.withFooter(o.Study(c.ctx, subjects, c.results("operations")+".journal", func() error {
			err := operations.Write(c.Stdout, c.format, o.Results())
			for _, r := range o.Results() {
				if *folder != "" && r.Record != "" { // an operation without a record keeps its earlier one
					_, kept := figures.KeepRuns(*folder, r.Product, string(r.Operation), []string{r.Record})
					err = errors.Join(err, kept)
				}
			}
			return err
		})), nil
	}
}
