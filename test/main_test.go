// Package test holds the end-to-end tests: what users do through make and raftrig, on real
// clusters. They run in the repository's root, so their paths are relative to it.
package test

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"runtime"
	"testing"
)

// scratch is a folder for what several tests share.
var scratch string

func TestMain(m *testing.M) {
	var err error
	scratch, err = os.MkdirTemp("", "raftrig-test-")
	// These tests mostly wait, and together they are the longest job of the suite.
	if err := errors.Join(err, flag.Set("test.parallel", fmt.Sprint(runtime.NumCPU()+1)), os.Chdir("..")); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	defer os.RemoveAll(scratch)
	m.Run()
}

// readsRepository is for a test that runs with -short. Go's result cache does not see the change of
// directory in TestMain, and would look for the test's inputs in the wrong folder.
func readsRepository(t *testing.T) {
	t.Helper()
	if err := os.Chdir("."); err != nil {
		t.Fatal(err)
	}
}
