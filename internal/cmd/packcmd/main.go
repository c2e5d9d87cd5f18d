// Package packcmd is the command line of pack.
package packcmd

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/klauspost/compress/gzip"

	"raftrig/internal/system/elfstrip"
	"raftrig/internal/system/multicall"
)

const usage = `usage: pack link FILE LDFLAGS NAME=PACKAGE...  link the programs into one executable
       pack strip FILE...                      remove symbols and debug information
       pack gzip                               compress the standard input
`

// Main runs pack in the root of the module, and returns its exit status.
func Main(args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	var err error
	switch {
	case len(args) > 3 && args[0] == "link":
		e := multicall.Executable{Module: ".", LDFlags: args[2], Default: "raftrig"}
		for _, arg := range args[3:] {
			name, pkg, _ := strings.Cut(arg, "=")
			e.Programs = append(e.Programs, multicall.Program{Name: name, Package: pkg})
		}
		err = e.Build(args[1])
	case len(args) > 1 && args[0] == "strip":
		for _, file := range args[1:] {
			err = errors.Join(err, elfstrip.Strip(file))
		}
	case len(args) == 1 && args[0] == "gzip":
		err = compress(stdout, stdin)
	default:
		fmt.Fprint(stderr, usage)
		return 2
	}
	if err != nil {
		fmt.Fprintf(stderr, "pack: %v\n", err)
		return 1
	}
	return 0
}

// compress makes programs 1% smaller than gzip -4 does, in less CPU time.
func compress(to io.Writer, from io.Reader) error {
	out := bufio.NewWriterSize(to, 1<<20)
	w, err := gzip.NewWriterLevel(out, 7)
	if err != nil {
		return err
	}
	_, err = io.Copy(w, from)
	return cmp.Or(err, w.Close(), out.Flush())
}
