package deploy

import (
	"maps"
	"os"
	"strings"
	"testing"
)

// TestUpgrade changes the default image, the user data, the names, the open ports, the newest AMI and the profile's region under a fleet.
func TestUpgrade(t *testing.T) {
	h, l := startLab(t)
	current := map[string]string{}
	for name, older := range map[string][]string{
		"variables.tf": {`default     = "24.04"`, `default     = "22.04"`},
		"hosts.tf":     {"-server-*", "-server-20260105", "-${aws_vpc.fleet.id}", "", `? "stop" :`, `? "terminate" :`},
		"outputs.tf":   {`output "images"`, `output "unknown"`},
		"ttl.sh":       {"86400", "9999999"},
		"network.tf":   {"var.raft_port", "8300"},
	} {
		text, err := os.ReadFile(l.path("deploy/" + name))
		if err != nil {
			t.Fatal(err)
		}
		current[name] = string(text)
		for i := 0; i < len(older); i += 2 {
			if !strings.Contains(current[name], older[i]) {
				t.Fatalf("%s lacks %s", name, older[i])
			}
		}
		l.write("deploy/"+name, strings.NewReplacer(older...).Replace(current[name]))
	}
	l.write("deploy/terraform.tfvars", "")
	l.succeeds(l.make("deploy", append(h.variables(t), "SSH_CIDR=192.0.2.7", "NODE_TYPE=c6id.2xlarge", "CLIENT_TYPE=c6i.large", "YES=1", "TF_VAR_client_role=false")...))
	for name, text := range current {
		l.write("deploy/"+name, text)
	}
	if err := os.Remove(l.path(fleetsFile)); err != nil {
		t.Fatal(err)
	}
	t.Setenv("AWS_REGION", "eu-west-1")

	deploy := func(ok bool, want string, variables ...string) {
		t.Helper()
		if r := l.make("deploy", variables...); r.ok != ok || !strings.Contains(r.stdout+r.stderr, want) {
			t.Fatalf("want success=%v and %q", ok, want)
		}
	}
	deploy(true, "plan: 1 to add, 0 to change, 1 to destroy\n", "CLIENTS=2") // it closes braft's port
	l.hasAMIs(map[string]int{"ami-00000000000000001": 4, "ami-00000000000000002": 1})
	if changes := l.changes("SSH_CIDR=192.0.2.8"); len(changes) != 1 || changes[`aws_vpc_security_group_ingress_rule.outside["ssh"]`] == nil {
		t.Errorf("a new address changes %v", changes)
	}
	deploy(false, "the nodes change from c6id.2xlarge to c6i.2xlarge", "NODE_TYPE=c6i.2xlarge")

	// Another release still replaces the hosts, even if the first attempt fails.
	const replaces = "it replaces client, client2, node1, node2, node3\n"
	l.write("deploy/terraform.tfvars", `ubuntu = "24.04"`)
	l.fail(t, fault{Action: "TerminateInstances", Code: "UnauthorizedOperation"})
	deploy(false, replaces, "YES=1")
	l.fail(t)
	deploy(true, replaces, "YES=1")
	l.hasAMIs(map[string]int{"ami-00000000000000004": 5})
	l.hasUserData(5)
}

func (l *lab) hasAMIs(want map[string]int) {
	l.t.Helper()
	got := map[string]int{}
	for _, x := range l.state().instances("aws_instance") {
		got[x.Attributes.AMI]++
	}
	if !maps.Equal(got, want) {
		l.t.Errorf("hosts by AMI: %v, want %v", got, want)
	}
}
