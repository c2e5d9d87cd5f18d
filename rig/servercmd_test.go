package rig

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	launch "raftrig/internal/host/started"
	"raftrig/internal/testkit/short"
	"raftrig/rig/internal/describe"
)

// describedBy returns the folder and the server of a product whose Makefile has these lines.
func describedBy(t *testing.T, lines string) (string, describe.Server) {
	t.Helper()
	short.Skip(t, "make")
	home, _ := filepath.Abs("..")
	folder := t.TempDir()
	text := "PRODUCT := mine\nDURABILITIES := synced\n" + lines + "\ninclude " + home + "/common.mk\n"
	if err := os.WriteFile(filepath.Join(folder, "Makefile"), []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	out, err := output(t.Context(), command{argv: makeArgs(folder, "rig-describe"), dir: folder})
	if err != nil {
		t.Fatalf("%s: %v", lines, err)
	}
	if files, _ := os.ReadDir(folder); len(files) != 1 {
		t.Errorf("%s: describing it has created a file: %v", lines, files)
	}
	return folder, describe.Parse(out, folder, folder).Server
}

func TestCommandWithEnvironment(t *testing.T) {
	for lines, want := range map[string]string{
		`SERVER_CMD = LOG=info B='x  y' exec kv a=b`:                        `["LOG=info" "B=x  y"] "" ["kv" "a=b"]`,
		`SERVER_CMD = kv 'a > b &' "it's" $$(echo c | cat) ''`:              `[] "" ["kv" "a > b &" "it's" "c" ""]`,
		`SERVER_CMD = kv 2>&1`:                                              `[] "" ["kv"]`,
		`SERVER_CMD = sh -c 'kv 2>&1 | cat'`:                                `[] "" ["sh" "-c" "kv 2>&1 | cat"]`,
		"SERVER_CMD = kv\nSERVER_ENV.A = it's > {id} # why\nSERVER_ENV.B =": `["A=it's > {id}" "B="] "" ["kv"]`,
		"SERVER_CMD = kv\nSERVER_ENV.KEY = $(CURDIR)/key":                   `["KEY={root}/key"] "" ["kv"]`,
		"SERVER_CMD = kv\nSERVER_WORKDIR = $(data) # why":                   `[] "{dir}/data" ["kv"]`,
	} {
		folder, server := describedBy(t, lines)
		var setup launch.Setup
		argv := moveEnvironment(server.Command, &setup, folder)
		if got := fmt.Sprintf("%q %q %q", setup.Env, setup.Workdir, argv); got != want || checkServerCommand(folder, server) != nil {
			t.Errorf("%s: got %s (%v), want %s", lines, got, checkServerCommand(folder, server), want)
		}
	}
}

func TestCommandMistakesNameTheirCause(t *testing.T) {
	for lines, want := range map[string]string{
		"kv > server.log":               "SERVER_CMD: remove the > ",
		"kv '&' >>server.log 2>&1 &":    "SERVER_CMD: remove the > ",
		"kv &> server.log":              "SERVER_CMD: remove the &> ",
		"kv 2>&1 | tee server.log":      "SERVER_CMD: remove the | ",
		"kv &":                          "SERVER_CMD: remove the &:",
		"cd $(data) && touch started":   "without &&: set SERVER_WORKDIR",
		"true; touch started":           "without ;",
		"kv it's":                       "close each quote",
		"LOG=info":                      "SERVER_CMD: it names no program",
		"kv\nSERVER_WORKDIR := $(data)": "SERVER_WORKDIR: expected",
		"kv\nSERVER_WORKDIR = data":     "SERVER_WORKDIR: expected",
		"kv\nSERVER_ENV.GOGC = '400'":   "GOGC='400': expected",
		"GOMAXPROCS=two kv":             "GOMAXPROCS=two: expected",
		"kv\nSERVER_ENV. = A=1":         "SERVER_ENV.: ",
	} {
		err := checkServerCommand(describedBy(t, "SERVER_CMD = "+lines))
		if !errors.As(err, new(UsageError)) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", lines, err, want)
		}
	}
}
