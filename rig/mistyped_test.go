package rig

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftrig/internal/testkit/short"
)

func TestTypedDescriptions(t *testing.T) {
	short.Skip(t, "runs make")
	home, _ := filepath.Abs("..")
	t.Setenv("HOME", folderWith(t, map[string]string{"server": "#!/bin/sh\n"}))
	valid := `PRODUCT := store
PORT ?= 8001
SERVER_PROGRAM ?= ~/server
SERVER_CONFIG ?= conf
SERVER_CMD = $(SERVER_BIN) {config}
DURABILITIES := Memory
HTTP_WRITE := put /{key} {value}
HTTP_WRITE_OK := 200, 201 .result == done
HTTP_READ.local := GET /{key}
HTTP_MISSING := 404
HTTP_STATUS := GET /
STATUS_LEADS := 2xx .state = Leader
# more
include ` + home + "/common.mk\n"
	for _, c := range [][3]string{
		{"\n", "\n  ", ""},
		{"\n", "\n\t", ""},
		{"# more", "PREVOTE := 1\nhttp-setup: up", ""},
		{"# more", "SERVER_ELECTION_TIMEOUT: 1s", "Makefile:13: SERVER_ELECTION_TIMEOUT is not"},
		{"# more", "http_join := POST /join", "did you mean HTTP_JOIN?"},
		{"# more", "SERVER_WORK_DIR := a", "did you mean SERVER_WORKDIR?"},
		{"# more", "include more.mk", "more.mk:1: pre_vote is"},
		{"# more", "HTTP_CONNECTIONS 2", "set HTTP_CONNECTIONS with :="},
		{" :=", ":", "set PRODUCT with :="},
		{"store", `"store"`, "PRODUCT has quotes"},
	} {
		root := folderWith(t, map[string]string{"mine/Makefile": " " + strings.ReplaceAll(valid, c[0], c[1]), "mine/conf": "{PREVOTE}", "mine/more.mk": "pre_vote := 1"})
		p, err := Workspace{Root: root, Home: home}.Product("./mine")
		if err != nil {
			t.Fatal(err)
		}
		if err = p.Precheck(t.Context(), "up"); c[2] != "" {
			if !errors.As(err, new(UsageError)) || !strings.Contains(err.Error(), c[2]) {
				t.Errorf("%q: %v", c, err)
			}
			continue
		}
		missing, _ := p.Missing(t.Context())
		if got := fmt.Sprint(err, IsProduct(p.Folder), p.Durabilities(t.Context()), p.Name, missing); got != "<nil> true [memory]store" {
			t.Errorf("%q: %s", c, got)
		}
	}
}

func TestExamplesHaveNoMistypedLine(t *testing.T) {
	short.Skip(t, "runs make")
	home, _ := filepath.Abs("..")
	entries, err := os.ReadDir("../example")
	checked := 0
	for _, e := range entries {
		if p, notProduct := (Workspace{Root: t.TempDir(), Home: home}).Product(filepath.Join(home, "example", e.Name())); notProduct == nil {
			d, undescribed := p.describe(t.Context())
			if undescribed != nil {
				t.Fatal(undescribed)
			}
			err, checked = errors.Join(err, checkMakefileLines(d.identity, d.desc, d.template)), checked+1
		}
	}
	if err != nil || checked < 2 {
		t.Error(checked, err)
	}
}
