package raftrigcmd

import (
	"cmp"
	"context"
	"errors"
	"strconv"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/render"
	"raftrig/internal/report/summary"
	"raftrig/internal/results/quick"
	"raftrig/internal/system/exit"
	"raftrig/record"
	"raftrig/rig"
)

// calm repeats the demo's runs, each after the host has been idle for a while. A run
// that is INVALID then is a false alarm; one in twenty is allowed.
func (d demo) calm(ctx context.Context) error {
	const fullRuns, quickRuns = 20, 4
	usual, shortened := fullRuns, d.options.On(option.QUICK)
	if shortened {
		usual = quickRuns
	}
	runs, err := strconv.Atoi(cmp.Or(d.options.Text(option.RUNS), strconv.Itoa(usual)))
	if err != nil || runs < 1 || runs > 9999 {
		return option.About(option.RUNS, exit.Usagef("RUNS=%s: expected a number from 1 to 9999", d.options.Text(option.RUNS)))
	}
	d.out.Last = false
	valid, files, version := 0, []string(nil), ""
	var records []*record.Run
	err = d.onCluster(ctx, func(p *rig.Product) error {
		for n := range runs {
			d.out.printf("\n== run %d of %d, once this host is idle\n", n+1, runs)
			if err := d.workspace.Exec(ctx, d.out.Streams, nil, demoProduct+"-client", "quiet"); err != nil {
				return err
			}
			load := demoClosedLoop()
			if n%2 == 1 {
				load = d.openLoop(demoMaxRate)
			}
			run, file, err := d.measure(ctx, p, load)
			if err != nil {
				return err
			}
			version = run.Cluster.Versions[run.Product]
			files, records = append(files, file), append(records, run)
			if run.Verdict.Valid {
				valid++
			}
		}
		return nil
	})
	if files != nil && ctx.Err() == nil {
		d.out.printf("\n")
		err = errors.Join(err, render.Write(d.out.Stdout, "md", summary.Table(records)))
	}
	d.out.printf("calm: %d of %d runs were VALID\n", valid, len(files))
	result := map[string]any{"runs": len(files), "valid": valid, "records": files, "version": version}
	if shortened {
		note := quick.New("a few runs reveal only a host that rejects many of them", quick.Fewer(runs, fullRuns, "runs"))
		result["quick"] = note
		d.out.printf("%s\n", strings.Join(note.Lines(), "\n"))
	}
	err = cmp.Or(err, d.out.writeJSON(result))
	if err == nil && 20*valid < 19*runs {
		err = errors.New("calm: at least 19 of 20 runs must be VALID")
	}
	return err
}
