package detectcmd

import (
	"slices"
	"strings"
	"testing"
)

func TestUsage(t *testing.T) {
	for args, want := range map[string]string{
		"-rounds 0":    "-rounds 0: expected 1 to",
		"-jobs 1000":   "-jobs 1000: expected 1 to",
		"-only nobody": `-only "nobody": expected any of stale-leader, `,
		"extra":        `unexpected argument "extra"`,

		"-rescore":              "-rescore requires -only causes",
		"-only causes -jobs 2":  "runs once and alone",
		"-only causes,bit-flip": "separately",
		"-only causes/101":      `"101" selects no case`,
		"-only causes extra":    `unexpected argument "extra"`,
	} {
		var stdout, stderr strings.Builder
		status := run(strings.Fields(args), &stdout, &stderr)
		if got := stderr.String(); status != 2 || !strings.Contains(got, want) || strings.Count(got, "\n") != 1 {
			t.Errorf("%s: exit status %d, %q; want 2 and one line with %q", args, status, got, want)
		}
	}
}

func TestOnly(t *testing.T) {
	got, err := options{rounds: 2, jobs: 1, only: "bit-flip, early-ack"}.trials(nil)
	if want := []string{"early-ack", "bit-flip", "early-ack", "bit-flip"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("%q, %v; want %q", got, err, want)
	}
}

func TestOnlyCommands(t *testing.T) {
	got, err := options{rounds: 1, jobs: 1, only: "power, soak/stale-suffix, correct"}.trials(nil)
	want := []string{"correct", "correct", "correct", "soak/stale-suffix", "power/ack-before-fsync", "power/correct"}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("%q, %v; want %q", got, err, want)
	}
}
