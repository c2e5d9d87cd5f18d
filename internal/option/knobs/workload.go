package knobs

import (
	"cmp"

	"raftrig/internal/text/about"
	"raftrig/internal/text/typed"
	"raftrig/internal/workload"
	"raftrig/loadgen"
)

// workloadFlag takes plain, which it stores as empty, or one of a product's workloads.
type workloadFlag struct {
	name  string
	known []string
}

func (w *workloadFlag) String() string { return cmp.Or(w.name, workload.Plain) }

func (w *workloadFlag) Set(s string) error {
	name, err := typed.Choice(s, append([]string{workload.Plain}, w.known...)...)
	if w.name = name; name == workload.Plain {
		w.name = ""
	}
	return err
}

// resolveWorkload gives the flags that are not set the workload's values, and marks them as set.
func (k *Knobs) resolveWorkload(set map[string]bool) error {
	if k.Workload = k.workload.name; k.Workload == "" {
		return nil
	}
	if set["preload"] && !k.WantPreload {
		return about.Option("PRELOAD", about.Option("WORKLOAD", loadgen.Usagef("PRELOAD=0: WORKLOAD=%s updates and lists existing objects: omit PRELOAD", k.Workload)))
	}
	k.WantPreload = true
	if !set["reads"] {
		k.Reads, set["reads"] = workload.Reads, true
	}
	if !set["keys"] {
		k.Keys, set["keys"] = workload.Keys, true
	}
	if !set["size"] {
		return (*size)(&k.Config).Set(workload.Sizes)
	}
	return nil
}
