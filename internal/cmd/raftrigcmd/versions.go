package raftrigcmd

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/catalog"
	"raftrig/internal/option"
	"raftrig/record"
)

// selectedRelease returns the release of a product that a build would have, or "" if the user installs it.
func selectedRelease(options option.Set, product string) string {
	pinned := catalog.Find(product).DefaultVersion
	if pinned == "" {
		return ""
	}
	selected, _ := option.Release(product, options.Text(option.SERVER_VERSION)) // a build reports a bad value
	return cmp.Or(strings.TrimPrefix(options.ByName(strings.ToUpper(product)+"_VERSION"), "v"), selected, pinned)
}

// versionInUse is selectedRelease, or else what the product reported in its latest run. It is "" without either.
func versionInUse(root string, options option.Set, product string) string {
	if release := selectedRelease(options, product); release != "" {
		return release
	}
	const searched = 20
	files, _ := fs.Glob(os.DirFS(root), "results/"+product+"/2*.json") // a record's name begins with its time
	for _, file := range slices.Backward(files[max(0, len(files)-searched):]) {
		r, err := record.Read(filepath.Join(root, file))
		if err == nil && !r.Cluster.Existing() && r.Cluster.Versions[product] != "" {
			return r.Cluster.Versions[product]
		}
	}
	return ""
}
