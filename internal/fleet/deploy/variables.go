package deploy

import (
	"cmp"
	"encoding/json"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

const cidrVariable = "ssh_ingress_cidr"

// variables are the settings that stand for one of variables.tf.
func (s *Settings) variables() map[string]*string {
	return map[string]*string{cidrVariable: &s.CIDR, "node_instance_type": &s.NodeType, "client_instance_type": &s.ClientType}
}

var declarationRE = regexp.MustCompile(`(?m)^variable "(\w+)"`)

// declaredVariables lists those of variables.tf by their names in the environment.
func declaredVariables() (names []string) {
	text, _ := fs.ReadFile(terraformFiles, "variables.tf") // embedded
	for _, m := range declarationRE.FindAllSubmatch(text, -1) {
		names = append(names, "TF_VAR_"+string(m[1]))
	}
	return names
}

// configured returns the text with which the user's files and environment set a variable.
// Only terraform evaluates it.
func (r *Rig) configured(name string) string {
	assignment := regexp.MustCompile(`(?m)(^[ \t]*|")` + name + `"?\s*[=:]\s*\S+`)
	found := r.environ()["TF_VAR_"+name]
	files, _ := fs.Glob(os.DirFS(r.Dir), "*.tfvars*")
	for _, file := range files {
		if strings.HasSuffix(strings.TrimSuffix(file, ".json"), ".tfvars") {
			text, _ := os.ReadFile(filepath.Join(r.Dir, file)) // terraform reports an unreadable one
			found += string(assignment.Find(text))
		}
	}
	return found
}

// imageRE splits the name of Canonical's image into local.image of hosts.tf and the release.
var imageRE = regexp.MustCompile(`^ubuntu/images/(.*-(\d\d\.\d\d)-\w+)-server-`)

// variables returns the values that keep the fleet as it is, whatever the defaults have become.
func (st *state) variables() map[string]string {
	all := map[string]string{}
	if st.made() == 0 {
		return all
	}
	all["region"] = st.location().Region
	if zones := st.zones(); zones != nil {
		text, _ := json.Marshal(zones) // strings
		all["node_azs"] = string(text)
	}
	image := "" // stays empty with ami_id
	for _, x := range st.instances("aws_ami") {
		if m := imageRE.FindStringSubmatch(x.Attributes.Name); m != nil {
			image, all["ubuntu"] = m[1], m[2]
		}
	}
	for _, x := range st.instances("aws_vpc_security_group_ingress_rule") {
		if x.Index == "ssh" {
			all[cidrVariable] = x.Attributes.CIDR
		}
	}
	booted := map[string]map[string]string{}
	for _, x := range st.instances("aws_instance") {
		name, _ := x.Index.(string)
		a := x.Attributes
		booted[name] = map[string]string{"ami": a.AMI, "image": cmp.Or(st.Outputs.Images.Value[a.AMI], image, a.AMI)}
		if name == "client" && a.InstanceProfile == "" {
			all[roleVariable] = "false"
		}
		if strings.HasPrefix(name, "node") {
			all["node_instance_type"] = a.InstanceType
		} else if a.InstanceType != "c6i.2xlarge" && a.InstanceType != "c7g.2xlarge" { // a default follows the nodes' architecture
			all["client_instance_type"] = a.InstanceType
		}
	}
	text, _ := json.Marshal(booted) // strings
	all["booted"] = string(text)
	names := []string{}
	for _, x := range slices.Concat(st.instances("aws_key_pair"), st.instances("aws_placement_group")) {
		names = append(names, x.Attributes.ID)
	}
	text, _ = json.Marshal(names)
	all["names"] = string(text)
	maps.DeleteFunc(all, func(_, value string) bool { return value == "" })
	return all
}

// terraformEnv passes the fleet's values in the environment, where they override only defaults.
func (r *Rig) terraformEnv(st *state) (env []string) {
	if region := r.profileRegion(); region != "" && st.location().Region == "" { // IAM resources have none
		env = append(env, "TF_VAR_profile_region="+region)
	}
	for name, value := range st.variables() {
		env = append(env, "TF_VAR_"+name+"="+value)
	}
	for name, value := range r.environ() {
		env = append(env, name+"="+value)
	}
	return env
}
