package deploycmd

import (
	"debug/elf"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"raftrig/fleet"
)

var (
	// onImageRE matches the shared libraries that every supported Ubuntu image has.
	onImageRE = regexp.MustCompile(`^(ld-linux.*|lib(c|m|dl|rt|pthread|resolv|util|gcc_s|stdc\+\+|z)\.so.*|lib(ssl|crypto)\.so(\.3)?)$`)
	sharedRE  = regexp.MustCompile(`(?m)^\w+_LIBRARY(?:_RELEASE)?:FILEPATH=.*/(.+\.so)$`)
)

// checkServer returns why a server that is already built would not start on the hosts.
func checkServer(hosts fleet.Platform, root, server string) error {
	file, err := hosts.Select(root, server)
	if err != nil {
		return err
	}
	var shared []string
	if program, err := elf.Open(file); err == nil { // it may be a script
		defer program.Close()
		shared, _ = program.ImportedLibraries() // a static program has none
	}
	return checkShared(shared)
}

// checkConfigured does the same for a CMake build, which uses a shared library where it finds no static one.
func checkConfigured(dir string) error {
	cache, _ := os.ReadFile(filepath.Join(dir, "CMakeCache.txt")) // without it, nothing is known
	var shared []string
	for _, m := range sharedRE.FindAllSubmatch(cache, -1) {
		shared = append(shared, string(m[1]))
	}
	return checkShared(shared)
}

func checkShared(libraries []string) error {
	if lacking := slices.DeleteFunc(libraries, onImageRE.MatchString); len(lacking) > 0 {
		return fmt.Errorf("its server needs %s, which the hosts may lack: build it with static libraries", strings.Join(lacking, ", "))
	}
	return nil
}
