package raftrigcmd

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/emulation/conditions"
	"raftrig/internal/option"
	"raftrig/internal/render"
	"raftrig/internal/results/quick"
	"raftrig/internal/study/hostspeed"
	"raftrig/internal/study/recheck"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/typed"
	"raftrig/rig"
)

func (s *session) recheck() error {
	format, err := s.options.Format()
	if err != nil {
		return err
	}
	for _, v := range s.options.Written(option.EnvFile, option.PrivateFleet) {
		if o := option.Lookup(v.Name); o != nil && o.AppliesTo("compare") && o.Group != option.Build && !option.In(v.Name, option.PRODUCTS, option.QUICK, option.REPEATS) {
			return exit.Usagef(".env sets %s, and the published figures have the defaults on one host: run recheck without that file", v.Name)
		}
	}
	filter, err := s.recheckFilter()
	if err != nil {
		return err
	}
	folder, options := filepath.Join(s.Home, "figures"), s.passed(option.PRODUCTS, option.CONDITIONS, option.ONLY, option.FORMAT, option.QUICK)
	if slices.Equal(filter.Kinds, []string{recheck.OnlyHost}) {
		return recheck.WriteHost(s.ctx, s.ToResult().Stdout, format, folder)
	}
	figures, err := recheck.Published(folder, filter)
	var note *quick.Note
	if all := figures; err == nil && s.options.On(option.QUICK) {
		figures, err = recheck.Published(folder, filter.Quick())
		note = recheck.QuickNote(figures, all)
	}
	if s.options.On(option.QUICK) { // each figure keeps its method
		options = append(options, "QUICK=0")
	}
	if err != nil {
		return err
	} else if len(figures) == 0 {
		return exit.Usagef("no published figure matches PRODUCTS, CONDITIONS and ONLY: see docs/results.md")
	}
	recheck.DeclineOthers(figures, s.selectedRelease)
	if err := s.Build(s.ctx, s.Streams, "raftrig"); err != nil {
		return err
	}
	defaults := []string{option.DURABLE.Is(""), option.PACE.Is("")} // instead of the environment's
	recheck.Run(s.ctx, figures, func(args []string) ([]byte, error) {
		var out bytes.Buffer
		streams := s.aside()
		streams.Stdout = &out
		s.say("%s", strings.Join(args, " "))
		err := s.Exec(s.ctx, streams, defaults, "raftrig", append(args, options...)...)
		return out.Bytes(), err
	}, hostspeed.Measure)
	err = render.Write(s.ToResult().Stdout, format, note.Add(recheck.Report(figures)))
	if err := cmp.Or(err, s.ctx.Err()); err != nil {
		return err
	}
	if err = recheck.Conclude(figures); errors.Is(err, recheck.ErrUnmeasured) {
		return fmt.Errorf("recheck: %w", err)
	} else if errors.Is(err, recheck.ErrDeclined) {
		s.say("%v", err)
		return rig.ExitError(exit.Invalid)
	} else if err != nil {
		s.say("%v", err)
		return rig.ExitError(exit.Missed)
	}
	return nil
}

// recheckFilter selects the figures by ONLY, CONDITIONS and PRODUCTS.
func (s *session) recheckFilter() (recheck.Filter, error) {
	filter := recheck.Filter{Kinds: typed.List(s.options.Text(option.ONLY))}
	for _, kind := range filter.Kinds {
		if !slices.Contains(recheck.Kinds, kind) && (kind != recheck.OnlyHost || len(filter.Kinds) > 1) {
			return filter, exit.Usagef("ONLY=%s: recheck has the parts %s, or host alone", s.options.Text(option.ONLY), strings.Join(recheck.Kinds, ", "))
		}
	}
	filter.Presets = conditions.PresetNames()
	if preset := s.options.Text(option.CONDITIONS); preset != "" {
		filter.Presets, filter.NoLoopback = []string{preset}, true
	}
	var err error
	filter.Products, err = s.productNames()
	return filter, err
}
