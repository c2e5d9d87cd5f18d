package serve

import (
	"crypto/sha256"
	"debug/elf"
	"encoding/hex"
	"flag"
	"io"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
)

// place are the flags that say who and where a node is, and not how it works, and
// one that its status has by itself.
var place = []string{"id", "addr", "port", "raft-port", "peers", "voters", "data", "cpuprofile", "memprofile", "trace", "version", "durable"}

// settings are the values in force of all flags but place, and of what the Go
// runtime takes from the environment.
func settings(fs *flag.FlagSet) map[string]string {
	values := map[string]string{"GOMAXPROCS": strconv.Itoa(runtime.GOMAXPROCS(0))}
	for _, name := range []string{"GOGC", "GOMEMLIMIT", "GODEBUG"} {
		if v := os.Getenv(name); v != "" {
			values[name] = v
		}
	}
	fs.VisitAll(func(f *flag.Flag) {
		if !slices.Contains(place, f.Name) {
			values[f.Name] = f.Value.String()
		}
	})
	return values
}

// build is what this program was built from: the modules by their paths, Go, and
// the program's own code.
func build() map[string]string {
	parts := modules()
	parts["go"], parts["program"] = runtime.Version(), codeHash("/proc/self/exe")
	return parts
}

// modules are the versions of all modules in this program. What stands in a
// module's place is named too: it is not the release whose version go.mod requires.
func modules() map[string]string {
	versions := make(map[string]string)
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, m := range info.Deps {
			versions[m.Path] = m.Version
			if r := m.Replace; r != nil {
				versions[m.Path] += strings.TrimSuffix(" replaced by "+r.Path+" "+r.Version, " ")
			}
		}
	}
	return versions
}

// codeHash is of a program's instructions and constants, so that it does not
// change with a commit or a comment's words. It can change if lines move, because the linker
// places the types after the table of line numbers. It is "unknown" where the program cannot
// be read.
func codeHash(path string) string {
	f, err := elf.Open(path)
	if err != nil {
		return "unknown"
	}
	defer f.Close()
	h := sha256.New()
	for _, name := range []string{".text", ".rodata", ".data", ".noptrdata"} {
		if s := f.Section(name); s != nil {
			if _, err := io.Copy(h, s.Open()); err != nil {
				return "unknown"
			}
		}
	}
	return hex.EncodeToString(h.Sum(nil)[:8])
}
