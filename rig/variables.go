package rig

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/catalog"
	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/osfile"
	"raftrig/internal/text/about"
	"raftrig/internal/text/endpoint"
	"raftrig/internal/text/listing"
)

// withToolVariables returns the product with the options that the environment sets for its own
// command-line tool. They often name a production cluster, so only diagnose may use them, and
// they never replace a cluster that raftrig knows otherwise. writes is set if the command adds a load.
func withToolVariables(ctx context.Context, s Streams, d *described, h hosts, writes bool) (*described, error) {
	if d.options.From().Has(option.PROMETHEUS) { // no cluster is meant
		return d, nil
	}
	address, set := toolVariables(s, d.name, d.options)
	if len(set) == 0 {
		return d, nil
	}
	if why := againstToolVariables(ctx, address, d.options, h); why != "" {
		s.notef("ignoring %s, because %s", namesOf(set), why)
		return d, nil
	}
	if writes && !existingCluster(d.options) {
		return nil, exit.Usagef("FOREIGN=1 would write to a cluster that only %s names: add ENDPOINTS=$%[1]s, or omit FOREIGN", address.Name)
	}
	var options []string
	for _, v := range set {
		options = append(options, v.Option+"="+toolValue(v))
		// Each is checked as it is added, so that an error names its variable.
		if _, err := d.line.with(d.forOptions(), options...); err != nil {
			return nil, about.Option(v.Name, exit.Usagef("%s: %v", v.Name, err))
		}
	}
	s.notef("using %s from the environment", namesOf(set))
	return d.with(ctx, options...)
}

// toolVariables returns the variable for ENDPOINTS, if it is set, and all that are set and that no
// option overrides. It notes those that raftrig cannot follow.
func toolVariables(s Streams, product string, options option.Set) (address catalog.Variable, set []catalog.Variable) {
	for _, v := range catalog.Find(product).Variables {
		if os.Getenv(v.Name) == "" {
			continue
		}
		if v.Option == option.ENDPOINTS.String() {
			address = v
		}
		if v.Option == "" {
			s.notef("ignoring %s: %s", v.Name, v.Instead)
		} else if k := option.Named(v.Option); !options.Given(k) && !options.Has(k) {
			set = append(set, v)
		}
	}
	// An http:// URL turns TLS off for the tool, whereas CACERT would turn it on here.
	if used, _ := endpoint.Parse(cmp.Or(options.Text(option.ENDPOINTS), os.Getenv(address.Name))); hasScheme(used, "http") && !hasScheme(used, "https") {
		set = slices.DeleteFunc(set, func(v catalog.Variable) bool { return v != address })
	}
	return address, set
}

func namesOf(variables []catalog.Variable) string {
	return listing.JoinFunc(variables, ", ", func(v catalog.Variable) string { return v.Name })
}

// againstToolVariables says why the tool's variables do not describe the cluster that is meant,
// if so. address is the one for ENDPOINTS, if it is set.
func againstToolVariables(ctx context.Context, address catalog.Variable, options option.Set, h hosts) (why string) {
	ofTool, _ := endpoint.Parse(os.Getenv(address.Name)) // the option reports what is wrong
	given, _ := endpoint.Parse(options.Text(option.ENDPOINTS))
	unset := options.Given(option.ENDPOINTS)
	name := ": to use them, add ENDPOINTS=$" + address.Name
	switch {
	case overSSH(options):
		return "the client runs on a fleet's host: give ENDPOINTS, and CACERT, CERT and KEY to have those files copied there"
	case !existingCluster(options) && (address.Name == "" || unset):
		return "no existing cluster is named: to watch one, add ENDPOINTS=https://host:port"
	case !existingCluster(options) && options.Has(option.NODE1):
		return "NODE1 names a fleet" + name
	case !existingCluster(options) && len(h.liveNodes(ctx)) > 0:
		return "a cluster that raftrig has started is running" + name
	case !existingCluster(options):
		return ""
	case ofTool != nil && slices.ContainsFunc(given, func(e string) bool { return !sameAddress(e, ofTool) }):
		return "ENDPOINTS is not among " + address.Name + ": set CACERT, CERT and KEY if that cluster requires them"
	case ofTool == nil && !hasScheme(given, "https"):
		return "ENDPOINTS has no https://: add it if that cluster uses them"
	}
	return ""
}

func sameAddress(entry string, list []string) bool {
	bare := func(e string) string { _, rest, _ := strings.Cut(e, "://"); return cmp.Or(rest, e) }
	return slices.ContainsFunc(list, func(e string) bool { return bare(e) == bare(entry) })
}

func hasScheme(list []string, scheme string) bool {
	return slices.ContainsFunc(list, func(e string) bool { return strings.HasPrefix(e, scheme+"://") })
}

// toolValue finds a file from the working directory, as the tool does. make has left that
// directory, and its paths start at the root.
func toolValue(v catalog.Variable) string {
	value := os.Getenv(v.Name)
	if abs, err := filepath.Abs(value); err == nil && option.Lookup(v.Option).Type.Name == option.Path.Name && osfile.Exists(abs) {
		return abs
	}
	return value
}
