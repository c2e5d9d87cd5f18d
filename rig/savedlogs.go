package rig

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"time"

	"raftrig/internal/analysis/savedlogs"
	"raftrig/internal/option"
	"raftrig/internal/render"
	"raftrig/internal/results/past"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/wait"
)

// savedLogsOptions returns the options of diagnose with LOGS, or false for another command. That one
// needs no description, which is as well: make and the builds would write to the root, which may be read-only.
func savedLogsOptions(product string, line commandLine, command string) (option.Set, bool) {
	options := option.Set{}.Add(option.CommandLine, line.canonical...).For(command)
	return options, command == "diagnose" && options.Has(option.LOGS) && option.LOGS.Row().Of(product)
}

// diagnoseLogs reads the files of LOGS on this host, and contacts nothing.
func diagnoseLogs(ctx context.Context, s Streams, product identity, line option.Set) (err error) {
	for _, k := range []option.Key{option.PROMETHEUS, option.PROMETHEUS_HEADERS, option.MATCH, option.ENDPOINTS, option.MONITOR_AT, option.MEASURE, option.FOREIGN, option.RATE, option.SIZE} {
		if line.Has(k) {
			return option.About(k, exit.Usagef("%s does not apply to LOGS, with which diagnose only reads files: remove one of them", k))
		}
	}
	q := savedlogs.Query{Product: product.name, Stdin: os.Stdin, Now: time.Now()}
	if line.Has(option.SINCE) || line.Has(option.UNTIL) {
		times := past.Query{SinceText: cmp.Or(line.Text(option.SINCE), "36500d"), UntilText: line.Text(option.UNTIL), Unlimited: true}
		if q.Within, err = times.Period(q.Now); err != nil {
			return UsageError{Err: err}
		}
	}
	if q.Files, err = savedlogs.Files(line.Text(option.LOGS), product.workspace.Root); err != nil {
		return exit.Usagef("LOGS: %v", err)
	}
	_, end := s.waiting("reading the logs")
	// An interrupt must not wait for a pipe.
	result, err := wait.For(ctx, 0, func() (*savedlogs.Result, error) { return savedlogs.Diagnose(q) })
	end()
	if errors.As(err, new(savedlogs.InputError)) {
		return exit.Usagef("LOGS: %v", err)
	} else if err != nil {
		return err
	}
	if err := result.Write(cmp.Or(s.Stdout, io.Discard)); err != nil || s.Result == nil {
		return err
	}
	return render.JSON(s.Result, result)
}
