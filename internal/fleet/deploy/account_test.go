package deploy

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"raftrig/internal/system/osfile"
)

const (
	overQuota = "You have requested more vCPU capacity than your current vCPU limit of 16 allows for the instance bucket that the specified instance type belongs to. Please visit http://aws.amazon.com/contact-us/ec2-request to request an adjustment to this limit."
	freePlan  = "The specified instance type is not eligible for Free Tier. For a list of Free Tier instance types, run 'describe-instance-types' with the filter 'free-tier-eligible=true'."
)

// TestAccount has two users share an account, with the same ssh key. One of them forgets a fleet.
func TestAccount(t *testing.T) {
	h, first := startLab(t)
	second := newLab(t, first.ec2)
	second.initialize()
	login := append(h.variables(t), "YES=1")
	running := func(t *testing.T, want int) {
		t.Helper()
		if on := first.on(t); len(on) != want {
			t.Fatalf("instances %v run, want %d", on, want)
		}
	}
	first.succeeds(first.make("deploy", login...))

	second.step(t, "over the quota", func(t *testing.T) {
		second.fail(t, fault{Action: "RunInstances", Match: map[string]string{"Placement.AvailabilityZone": "us-east-1a"}, Code: "VcpuLimitExceeded", Message: overQuota})
		defer second.fail(t)
		r := second.make("deploy", login...)
		second.fails(r, "vCPU limit of 16", "in Service Quotas, raise", "nothing remains that costs money")
		if strings.Count(r.stderr, "VcpuLimitExceeded") != 1 || !strings.Contains(r.stdout, `host["node2"]: Creation complete`) {
			t.Error("expected one error, after a host was created")
		}
		running(t, 4)
	})
	second.step(t, "second fleet, without access to IAM", func(t *testing.T) {
		second.fail(t, fault{Action: "CreateRole", Code: "AccessDenied", Message: "User: arn:aws:iam::123456789012:user/power is not authorized to perform: iam:CreateRole"})
		defer second.fail(t)
		if r := second.succeeds(second.make("deploy", login...)); !strings.Contains(r.stderr, "continuing without an IAM role") {
			t.Error("the denied role is not reported")
		}
		running(t, 8)
		second.succeeds(second.make("destroy", "YES=1"))
		running(t, 4)
	})

	// forget leaves a record on the client's host, and shuts all hosts down as ttl.sh does in the end.
	forget := func(t *testing.T, record string) (fetched func()) {
		_, address := first.state().client()
		h.write(t, filepath.Join("home-"+address, "raftrig", record), "{}", 0o644)
		first.write("run/unfetched-1.json", `{"host": "`+address+`", "paths": ["`+record+`"]}`)
		for _, x := range first.state().hosts().list {
			h.shutDown(t, x.public)
		}
		first.until("no instance runs", func() bool { return len(first.on(t)) == 0 })
		return func() {
			if !osfile.Exists(first.path(record)) || osfile.Exists(first.path("run/unfetched-1.json")) {
				t.Errorf("%s was not fetched", record)
			}
		}
	}
	first.step(t, "deploy after the TTL", func(t *testing.T) {
		defer forget(t, "results/etcd/a.json")()
		if r := first.succeeds(first.make("deploy", login...)); !strings.Contains(r.stdout, "plan: 3 to add, 0 to change, 0 to destroy\n") {
			t.Error("expected only new nodes")
		}
		first.inventory(MultiAZ, 3, 1)
		running(t, 4)
	})
	first.step(t, "destroy after the TTL", func(t *testing.T) {
		defer forget(t, "elsewhere/b.json")()
		first.fail(t, fault{Action: "StartInstances", Code: "InsufficientInstanceCapacity", Message: "Insufficient capacity."})
		first.fails(first.make("destroy", "YES=1"), "records on the client's host would be lost", "Insufficient capacity.; try again")
		first.fail(t)
		if r := first.succeeds(first.make("destroy", "YES=1")); strings.Contains(r.stdout, "Creating") {
			t.Error("destroy has created something")
		}
		first.isDestroyed()
	})
}

// shutDown ends the first process of a booted host.
func (h *hostsByProxy) shutDown(t *testing.T, address string) {
	t.Helper()
	pid, err := os.ReadFile(filepath.Join(h.dir, "login-"+address))
	if err != nil {
		t.Fatal(err)
	}
	// The command may end with the host.
	_ = exec.Command("nsenter", "--pid=/proc/"+string(pid)+"/ns/pid_for_children", filepath.Join(h.dir, "bin/poweroff")).Run()
}

func TestRefusedFleetIsRemoved(t *testing.T) {
	for _, c := range []struct {
		says, want      string
		exists, removed bool
	}{
		{"VcpuLimitExceeded: " + overQuota, "in Service Quotas, raise", false, true},
		{"InvalidParameterCombination: " + freePlan, "upgrade the account from the free plan", false, true},
		{"VcpuLimitExceeded: " + overQuota, "with 5 billed hosts: raftrig deploy resumes", true, false},
		{"InsufficientInstanceCapacity: later", "deploy again later", false, true},
		{"InsufficientInstanceCapacity: later", "places all hosts anew", true, false},
		{"ExpiredToken: later", "with 5 billed hosts: raftrig deploy resumes", false, false},
	} {
		d := newDesk(t)
		if c.exists {
			put(t, d.path("deploy/terraform.tfstate"), stateText)
		}
		put(t, d.path("refusal"), `{"type": "diagnostic", "diagnostic": {"severity": "error", "summary": "`+c.says+`"}}`+"\n")
		d.expect(d.rig(Settings{CIDR: "192.0.2.7"}).Deploy, c.want)
		if left := strings.Contains(d.read("deploy/terraform.tfstate"), "aws_instance"); left == c.removed || osfile.Exists(d.path(fleetsFile)) != left {
			t.Errorf("%.30s: hosts remain: %v", c.says, left)
		}
	}
}

func TestNoHostBeforeTheServerLinks(t *testing.T) {
	d := newDesk(t)
	d.products = map[string]error{"etcd": nil, "braft": BuildError{errors.New("undefined reference")}}
	for _, yes := range []bool{false, true} {
		r := d.rig(Settings{CIDR: "192.0.2.7"})
		r.Yes = yes
		d.expect(r.Deploy, "nothing was changed: a server fails to build")
	}
	if d.contains(d.out.String(), "braft is not ready: undefined reference"); osfile.Exists(d.path("apply")) {
		t.Error("hosts were created")
	}
	keyboard, tty := openTerminal(t)
	fmt.Fprint(keyboard, "yes\n")
	r := d.rig(Settings{CIDR: "192.0.2.7"})
	r.Stdin, r.Stdout, r.Yes = tty, tty, false
	d.expect(r.Deploy, "")
}
