package deploy

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// profileRegion returns the region that the AWS CLI would use, or "". The provider could find it too,
// but without one it would ask the metadata service and then fail, instead of taking a default.
func (r *Rig) profileRegion() string {
	profile := cmp.Or(r.environ()["AWS_PROFILE"], r.getenv("AWS_DEFAULT_PROFILE"), "default")
	file := func(variable, name string) string {
		return cmp.Or(r.getenv(variable), filepath.Join(r.getenv("HOME"), ".aws", name))
	}
	sections := []string{"profile " + profile}
	if profile == "default" {
		sections = append(sections, profile)
	}
	return cmp.Or(r.getenv("AWS_REGION"), r.getenv("AWS_DEFAULT_REGION"),
		regionIn(file("AWS_SHARED_CREDENTIALS_FILE", "credentials"), profile), regionIn(file("AWS_CONFIG_FILE", "config"), sections...))
}

// regionIn reads the key region from sections of an AWS configuration file.
func regionIn(file string, sections ...string) (region string) {
	text, _ := os.ReadFile(file) // the provider reports a profile that it cannot read
	var selected bool
	var parent string // the indentation of a key without a value, whose nested keys are indented further
	var nested bool
	for line := range strings.Lines(strings.TrimPrefix(string(text), "\ufeff")) {
		if comment := strings.IndexAny(line, "#;"); comment >= 0 {
			line = line[:comment]
		}
		indent := line[:len(line)-len(strings.TrimLeft(line, " \t"))]
		line = strings.TrimSpace(line)
		key, value, _ := strings.Cut(line, "=")
		switch {
		case strings.HasPrefix(line, "["):
			selected, nested = slices.Contains(sections, oneLine(strings.NewReplacer("[", "", "]", "", `"`, "").Replace(line))), false
		case line == "" || nested && len(indent) > len(parent):
		default:
			parent, nested = indent, value == ""
			if selected && strings.EqualFold(strings.TrimSpace(key), "region") {
				region = strings.Trim(value, " \t\"'")
			}
		}
	}
	return region
}

// zones returns the node_azs that keep the hosts of a state where they are, or nil if it lacks a subnet.
func (st *state) zones() []string {
	var unused []string
	for _, x := range st.instances("aws_subnet") {
		unused = append(unused, x.Attributes.AvailabilityZone)
	}
	zones := make([]string, 3)
	if len(unused) < len(zones) {
		return nil
	}
	slices.Sort(unused)
	hosts := map[any]string{}
	for _, x := range st.instances("aws_instance") {
		hosts[x.Index] = x.Attributes.AvailabilityZone
	}
	hosts["node1"] = cmp.Or(hosts["node1"], hosts["client"])
	for i := range zones {
		if at := slices.Index(unused, hosts[fmt.Sprintf("node%d", i+1)]); at >= 0 {
			zones[i] = unused[at]
			unused = slices.Delete(unused, at, at+1)
		}
	}
	for i := range zones {
		if zones[i] == "" {
			zones[i], unused = unused[0], unused[1:]
		}
	}
	return zones
}
