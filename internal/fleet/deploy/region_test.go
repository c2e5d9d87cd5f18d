package deploy

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
)

const awsConfig = "\ufeff# region = no\r\n[default]\r\nregion=eu-west-1 ; Ireland\r\ns3 =\r\n  region = nested\r\n\r\n" +
	"[ profile  lab ]\n  output = json\n  region = \"ap-northeast-1\"\n[profile bare]\n[sso-session bare]\nregion = no\n[bare]\nregion = no\n"

func TestRegionOfAFleet(t *testing.T) {
	d := newDesk(t)
	put(t, d.path(".aws/config"), awsConfig)
	put(t, d.path(".aws/credentials"), "[keys]\nregion = sa-east-1\n")
	for _, name := range strings.Fields("AWS_REGION AWS_DEFAULT_REGION AWS_DEFAULT_PROFILE AWS_CONFIG_FILE AWS_SHARED_CREDENTIALS_FILE") {
		unset(t, name)
	}
	regions := func(environ string, st *state) string {
		r := d.rig(Settings{})
		r.Environ = append(strings.Fields(environ), "HOME="+d.root)
		return strings.Join(slices.DeleteFunc(r.terraformEnv(st), func(v string) bool { return !strings.Contains(v, "region=") }), " ")
	}
	for environ, want := range map[string]string{
		"": "eu-west-1", "AWS_PROFILE=lab": "ap-northeast-1", "AWS_DEFAULT_PROFILE=lab": "ap-northeast-1", "AWS_PROFILE=keys": "sa-east-1",
		"AWS_PROFILE=bare": "", "AWS_CONFIG_FILE=absent": "",
		"AWS_PROFILE=lab AWS_DEFAULT_REGION=us-west-2": "us-west-2", "AWS_DEFAULT_REGION=us-west-2 AWS_REGION=us-east-2": "us-east-2",
	} {
		if got := strings.TrimPrefix(regions(environ, new(state)), "TF_VAR_profile_region="); got != want {
			t.Errorf("a new fleet with %q is in %q, want %q", environ, got, want)
		}
	}
	var existing state
	const vpc = `{"resources": [{"mode": "managed", "instances": [{"attributes": {"arn": "arn:aws:ec2:us-west-2:123456789012:vpc/vpc-1"}}]}]}`
	if err := json.Unmarshal([]byte(vpc), &existing); err != nil {
		t.Fatal(err)
	}
	if got := regions("AWS_REGION=us-east-2", &existing); got != "TF_VAR_region=us-west-2" {
		t.Errorf("an existing fleet gets %q", got)
	}
	existing.Resources[0].Instances[0].Attributes.ARN = "arn:aws:iam::123456789012:role/raftrig-1"
	if got := regions("", &existing); got != "TF_VAR_profile_region=eu-west-1" {
		t.Errorf("a fleet that has only its role gets %q", got)
	}
}

func TestFleetKeepsItsZones(t *testing.T) {
	for _, c := range []struct{ subnets, hosts, want string }{
		{"a c d", "node1=d node2=a node3=c client=d", "[d a c]"},
		{"a c d", "node1=c node2=c node3=c", "[c a d]"},
		{"a b c", "client=c node3=a", "[c b a]"},
		{"c b a", "", "[a b c]"},
		{"a b", "", "[]"},
	} {
		st := state{Resources: []resource{{Type: "aws_subnet"}, {Type: "aws_instance"}}}
		for i, list := range []string{c.subnets, c.hosts} {
			for entry := range strings.FieldsSeq(list) {
				var x instance
				x.Index, _, _ = strings.Cut(entry, "=")
				x.Attributes.AvailabilityZone = entry[len(entry)-1:]
				st.Resources[i].Instances = append(st.Resources[i].Instances, x)
			}
		}
		if got := fmt.Sprint(st.zones()); got != c.want {
			t.Errorf("subnets %s with %s: %s, want %s", c.subnets, c.hosts, got, c.want)
		}
	}
}
