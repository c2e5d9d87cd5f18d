package observe

import (
	"context"
	"time"

	"raftrig/internal/results/signals"
	"raftrig/record"
)

// surveyTimeout bounds each reading of a survey, and hurriedTimeout one after an interruption.
const surveyTimeout, hurriedTimeout = 30 * time.Second, 5 * time.Second

// Survey reads all parts of a system before the window opens, so that the window does not pay for
// it. The function that it returns reads them again, and adds both readings to a record's signals.
// If survey is nil, neither does anything.
func Survey(ctx context.Context, survey signals.Survey) func(context.Context, *record.Run) {
	if survey == nil {
		return func(context.Context, *record.Run) {}
	}
	ctx, cancel := context.WithTimeout(ctx, surveyTimeout)
	defer cancel()
	again := survey(ctx)
	return func(ctx context.Context, run *record.Run) {
		limit := surveyTimeout
		if ctx.Err() != nil {
			ctx, limit = context.WithoutCancel(ctx), hurriedTimeout
		}
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		first, last, missing := again(ctx)
		st := store{feeds: []*feed{newFeed(nil)}}
		st.add(st.feeds[0], 0, first, missing)
		st.add(st.feeds[0], max(run.MeasuredS, 1e-3), last, nil)
		o, added := run.Observed, st.result()
		o.Signals, o.Missing = append(o.Signals, added.Signals...), append(o.Missing, added.Missing...)
	}
}
