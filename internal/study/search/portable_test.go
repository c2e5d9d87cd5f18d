package search

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestFindingHasTheDescription(t *testing.T) {
	folder, finding := t.TempDir(), t.TempDir()
	for name, text := range map[string]string{
		"Makefile":  "SERVER_PROGRAM ?= ./start\nSERVER_CONFIG ?= node.yml\ninclude api.mk\ninclude ../../common.mk\n",
		"api.mk":    "HTTP_WRITE := PUT /{key} {value}\n",
		"start":     "#!/bin/sh\nexec store\n",
		"node.yml":  "id: {id}\npassword: hunter2-of-mine\n",
		"token.txt": "not needed\n",
		"binary":    "\x7fELF",
	} {
		if err := os.WriteFile(filepath.Join(folder, name), []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	c, original, err := Commands{Product: folder}.portable(finding)
	if line := c.Command(Round{}); err != nil || filepath.Dir(original) != folder || strings.Contains(line, "SERVER_") || !strings.Contains(line, "raftrig ./server faults") {
		t.Errorf("%s: %v", line, err)
	}
	expectFile(t, finding+"/server/Makefile", "HTTP_WRITE := PUT /{key} {value}\n", "include $(shell raftrig home)/common.mk\n")
	expectFile(t, finding+"/server/node.yml", "id: {id}\npassword: REDACTED\n")
	if files, _ := os.ReadDir(finding + "/server"); len(files) != 3 {
		t.Errorf("copied: %v", files)
	}
	c, _, _ = Commands{Product: folder, Given: []string{"SERVER_PROGRAM=./binary", "SERVER_CONFIG=" + folder + "/node.yml"}}.portable(finding)
	if line := c.Command(Round{}); !strings.Contains(line, "SERVER_CONFIG=./server/node.yml SERVER_PROGRAM="+folder+"/binary") {
		t.Errorf("files from the command line: %s", line)
	}
	if _, original, _ := (Commands{Product: "etcd"}).portable(t.TempDir()); original != "" {
		t.Error("a built-in product was copied")
	}
}

func TestMaskingKeepsTheExamples(t *testing.T) {
	files, _ := filepath.Glob("../../../example/*/Makefile")
	for _, file := range files {
		if text := readSmall(file); maskedMakefile(text) != text {
			t.Errorf("%s becomes:\n%s", file, maskedMakefile(text))
		}
	}
	if config := readSmall("../../../example/consul/consul.hcl"); files == nil || masked(config) != config {
		t.Errorf("%d examples, and:\n%s", len(files), masked(config))
	}
}

func TestMaskedMakefile(t *testing.T) {
	for text, want := range map[string]string{
		"PASSWORD ?= swordfish\n":                                      "PASSWORD ?= REDACTED\n",
		"export TOKEN ?= swordfish\n":                                  "export TOKEN ?= REDACTED\n",
		"WORD = swordfish\nHTTP_HEADER.X-Mine = Bearer $(WORD)\n":      "WORD = REDACTED\nHTTP_HEADER.X-Mine = Bearer $(WORD)\n",
		"A = swordfish\nB = $(A)\nHTTP_HEADER.X-Mine = $(B)\n":         "A = REDACTED\nB = $(A)\nHTTP_HEADER.X-Mine = $(B)\n",
		"HTTP_HEADER.X-Mine = $(shell printf me:swordfish | base64)\n": "HTTP_HEADER.X-Mine = REDACTED\n",
		"SERVER_CMD = store --password=swordfish --id {id}\n":          "SERVER_CMD = store --password=REDACTED --id {id}\n",
	} {
		if got := maskedMakefile(text); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
