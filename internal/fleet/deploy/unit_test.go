package deploy

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	faults "raftrig/internal/fault" // the tests have a type of that name
	"raftrig/internal/host/inventory"
	"raftrig/internal/system/exit"
)

// stateText is a state with all hosts in multi_az, which the cases change.
const stateText = `{"version": 4, "resources": [
	{"mode": "managed", "type": "aws_key_pair", "instances": [{"attributes": {"public_key": "ssh-ed25519 AAAA"}}]},
	{"mode": "managed", "type": "aws_subnet", "instances": [
		{"index_key": "us-east-1a", "attributes": {"availability_zone": "us-east-1a", "availability_zone_id": "use1-az4"}},
		{"index_key": "us-east-1b", "attributes": {"availability_zone": "us-east-1b", "availability_zone_id": "use1-az6"}}]},
	{"mode": "managed", "type": "aws_instance", "instances": [
		{"index_key": "client", "attributes": {"availability_zone": "us-east-1a", "placement_group": "raftrig", "public_ip": "198.51.100.4", "private_ip": "10.77.1.4"}},
		{"index_key": "client2", "attributes": {"availability_zone": "us-east-1a", "placement_group": "raftrig", "public_ip": "198.51.100.5", "private_ip": "10.77.1.5"}},
		{"index_key": "node3", "attributes": {"availability_zone": "us-east-1b", "placement_group": "", "public_ip": "198.51.100.3", "private_ip": "10.77.2.3"}},
		{"index_key": "node1", "attributes": {"availability_zone": "us-east-1a", "placement_group": "raftrig", "public_ip": "198.51.100.1", "private_ip": "10.77.1.1"}},
		{"index_key": "node2", "attributes": {"availability_zone": "us-east-1b", "placement_group": null, "public_ip": "198.51.100.2", "private_ip": "10.77.2.2"}}]}
], "outputs": {"topology": {"value": "single_az"}, "nodes": {"value": 3}, "clients": {"value": 2}}}`

func TestHosts(t *testing.T) {
	for _, c := range []struct {
		name               string
		change             []string // pairs, for strings.NewReplacer
		topology, complete string
	}{
		{"whole", nil, MultiAZ, ""},
		{"no state", []string{stateText, "{}"}, "", "there is no fleet: raftrig deploy"},
		{"no hosts", []string{"aws_instance", "aws_eip"}, "", "there is no fleet: raftrig deploy"},
		{"one missing", []string{`"node2"`, `"node9"`}, MultiAZ, "node2 is missing: raftrig deploy completes the fleet"},
		{"two missing", []string{`"node2"`, `"node8"`, `"node3"`, `"node9"`}, "", "node2, node3 are missing: raftrig deploy completes the fleet"},
		{"five asked for", []string{`{"value": 3}`, `{"value": 5}`}, MultiAZ, "node4, node5 are missing: raftrig deploy completes the fleet"},
		{"of an older version", []string{`"nodes"`, `"x"`, `"clients"`, `"y"`}, MultiAZ, ""},
		{"three clients asked for", []string{`{"value": 2}`, `{"value": 3}`}, MultiAZ, "client3 is missing: raftrig deploy completes the fleet"},
		{"tainted", []string{`"index_key": "client"`, `"index_key": "client", "status": "tainted"`}, MultiAZ, "client is missing: raftrig deploy completes the fleet"},
		{"stopped", []string{"198.51.100.3", ""}, MultiAZ, "node3 has no address: is it stopped? Start it, then raftrig deploy"},
		{"mixed", []string{`"placement_group": null`, `"placement_group": "raftrig"`}, "mixed", ""},
		{"single", []string{`"placement_group": null`, `"placement_group": "raftrig"`, `"placement_group": ""`, `"placement_group": "raftrig"`}, SingleAZ, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			var st state
			if err := json.Unmarshal([]byte(strings.NewReplacer(c.change...).Replace(stateText)), &st); err != nil {
				t.Fatal(err)
			}
			h := st.hosts()
			said := ""
			if err := h.complete(); err != nil {
				said = err.Error()
			}
			if h.topology != c.topology || said != c.complete {
				t.Errorf("topology %q, %q", h.topology, said)
			}
		})
	}
}

func TestInventory(t *testing.T) {
	var st state
	if err := json.Unmarshal([]byte(stateText), &st); err != nil {
		t.Fatal(err)
	}
	s := Settings{Topology: SingleAZ, SSHUser: "ubuntu", SSHOpts: "-p 2222"}
	want := inventory.DeployMark + `
TRANSPORT=ssh
TOPOLOGY=multi_az
NODE1=198.51.100.1
NODE1_PRIVATE=10.77.1.1
NODE1_ZONE=use1-az4
NODE2=198.51.100.2
NODE2_PRIVATE=10.77.2.2
NODE2_ZONE=use1-az6
NODE3=198.51.100.3
NODE3_PRIVATE=10.77.2.3
NODE3_ZONE=use1-az6
CLIENT=198.51.100.4
CLIENT_PRIVATE=10.77.1.4
CLIENT_ZONE=use1-az4
CLIENT2=198.51.100.5
CLIENT2_PRIVATE=10.77.1.5
CLIENT2_ZONE=use1-az4
SSH_USER=ubuntu
SSH_KEY=/k
SSH_OPTS=-p 2222
`
	if got := s.inventory(st.hosts(), "/k"); got != want {
		t.Errorf("got\n%s", got)
	}
}

// A script's zones are those of the terraform state, by way of .env and the client's arguments.
func TestScriptNamesDeployedZones(t *testing.T) {
	var st state
	if err := json.Unmarshal([]byte(stateText), &st); err != nil {
		t.Fatal(err)
	}
	inv, err := inventory.Parse(".env", new(Settings).inventory(st.hosts(), "/k"))
	if err != nil {
		t.Fatal(err)
	}
	zones, err := inventory.Expander{Inv: inv, Node: inv.Clients[0]}.Expand([]string{"{zones}"})
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string][]int{"a": {1}, "b": {2, 3}, "use1-az6": {2, 3}} {
		script, _ := faults.Parse("1s kill zone "+name, 3)
		if script, err = script.InZones(strings.Split(zones[0], ",")); err != nil {
			t.Fatal(err)
		}
		if f, err := script[0].Resolve([]int{1, 2, 3}, nil, 1); err != nil || !slices.Equal(f.Nodes, want) {
			t.Errorf("zone %s: %v, %v", name, f.Nodes, err)
		}
	}
}

func TestSummary(t *testing.T) {
	const text = `
{"type": "planned_change", "change": {"resource": {"resource_type": "aws_instance", "resource_key": "node3"}, "action": "replace"}}
{"type": "planned_change", "change": {"resource": {"resource_type": "aws_instance", "resource_key": "node1"}, "action": "update"}}
{"type": "planned_change", "change": {"resource": {"resource_type": "aws_instance", "resource_key": "node2"}, "action": "replace"}}
{"type": "planned_change", "change": {"resource": {"resource_type": "aws_subnet", "resource_key": "us-east-1a"}, "action": "create"}}
{"type": "planned_change", "change": {"resource": {"resource_type": "aws_vpc", "resource_key": 0}, "action": "delete"}}
{"type": "resource_drift", "change": {"resource": {"resource_type": "aws_instance", "resource_key": "client"}, "action": "update"}}
{"type": "change_summary", "changes": {"add": 3, "change": 1, "remove": 3, "operation": "plan"}}`
	p := plan{hosts: make(map[string][]string)}
	for lines := json.NewDecoder(strings.NewReader(text)); lines.More(); {
		var m message
		if err := lines.Decode(&m); err != nil {
			t.Fatal(err)
		}
		p.heed(&m)
	}
	if want := "plan: 3 to add, 1 to change, 3 to destroy; it replaces node2, node3; it changes node1"; p.summary() != want {
		t.Errorf("got %s", p.summary())
	}
}

func TestExplain(t *testing.T) {
	const node2, other = `aws_instance.host["node2"]`, "aws_vpc.fleet"
	ec2 := func(code, message string) string {
		return "creating EC2 Instance: operation error EC2: RunInstances, https response error StatusCode: 400, RequestID: 12-34, api error " + code + ": " + message
	}
	for _, c := range []struct {
		address, summary, detail, want string
		usage                          bool
	}{
		{node2, ec2("InsufficientInstanceCapacity", "We do not have enough c6i.2xlarge"), "", node2 + ": creating EC2 Instance: InsufficientInstanceCapacity: We do not have enough c6i.2xlarge", false},
		{"", "Retrieving AWS account details: operation error STS: GetCallerIdentity, api error ExpiredToken: The security token included in the request is expired", "", "Retrieving AWS account details: ExpiredToken: The security token included in the request is expired", false},
		{"", "Error acquiring the state lock", "Error message: resource temporarily unavailable\n\nLock Info: ...", "Error acquiring the state lock: Error message: resource temporarily unavailable", false},
		{"", "Invalid value for variable", "name is\nlong.\n\nThis was checked by the validation rule at variables.tf:31", "name is long.", true},
		{other, ec2("VpcLimitExceeded", "The maximum number of VPCs has been reached."), "", "aws_vpc.fleet: creating EC2 Instance: VpcLimitExceeded: The maximum number of VPCs has been reached.", false},
		{"", "odd\nthing", "first\nline\n\nsecond", "odd thing: first line", false},
	} {
		err := diagnostic{Severity: "error", Summary: c.summary, Detail: c.detail, Address: c.address}.explain()
		if usage := errors.As(err, new(exit.UsageError)); usage != c.usage || !strings.HasPrefix(err.Error(), c.want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("got  %v\nwant %s", err, c.want)
		}
	}
}

// FuzzMessages reads what terraform may print: whatever it says, an error is one line.
func FuzzMessages(f *testing.F) {
	f.Add(`{"type": "diagnostic", "diagnostic": {"severity": "error", "summary": "a", "detail": "b\n\nc", "address": "aws_instance.host[\"node2\"]"}}`)
	f.Add(`{"diagnostic": {"summary": "Invalid value for variable"}}`)
	f.Add(`{"diagnostic": {"summary": "api error InsufficientInstanceCapacity", "address": "["}}`)
	f.Add(`{"diagnostic": {"summary": "failed to get shared config profile, $1"}}`)
	f.Add(stateText)
	f.Fuzz(func(t *testing.T, text string) {
		var m message
		if json.Unmarshal([]byte(text), &m) == nil {
			if line := m.Diagnostic.explain().Error(); line == "" || strings.Contains(line, "\n") {
				t.Errorf("%q", line)
			}
			p := plan{hosts: make(map[string][]string)}
			p.heed(&m)
			_ = p.summary()
		}
		if err := complained(text).Error(); err == "" || strings.Contains(err, "\n") {
			t.Errorf("%q", err)
		}
		var st state
		if json.Unmarshal([]byte(text), &st) == nil {
			h := st.hosts()
			if len(h.list)+len(h.missing) == 0 {
				t.Errorf("%+v", h)
			}
			_ = h.complete()
		}
	})
}

// Who interrupts a destroy keeps .env, by which the records on the client's host are found.
func TestInterruptedLeave(t *testing.T) {
	dir := t.TempDir()
	put(t, filepath.Join(dir, ".env"), inventory.DeployMark+"\nTRANSPORT=ssh\nNODE1=127.0.0.1\nNODE2=127.0.0.2\nNODE3=127.0.0.3\nCLIENT=127.0.0.4\n")
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	r := &Rig{Settings: Settings{Dir: filepath.Join(dir, "deploy"), Yes: true}, Stdout: io.Discard, Stderr: io.Discard}
	if err := r.leave(ctx, true); err == nil || err.Error() != "interrupted" {
		t.Error(err)
	}
	if _, err := os.Stat(filepath.Join(dir, ".env")); err != nil {
		t.Error(err)
	}
}
