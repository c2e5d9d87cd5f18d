package deploy

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"raftrig/internal/host/inventory"
	"raftrig/internal/system/exit"
)

// testRefused has the verbs refuse what cannot be, before anything is made. l
// has the provider.
func testRefused(t *testing.T, prepared *lab, login []string) {
	l := newLab(t, prepared.ec2)
	lock, err := os.ReadFile(prepared.path("deploy/.terraform.lock.hcl"))
	if err != nil {
		t.Fatal(err)
	}
	l.write("deploy/.terraform.lock.hcl", string(lock))
	if err := os.Symlink(prepared.path("deploy/.terraform"), l.path("deploy/.terraform")); err != nil {
		t.Fatal(err)
	}
	in := func(t *testing.T) *lab {
		l.t = t
		return l
	}
	t.Run("settings", func(t *testing.T) {
		l := in(t)
		l.write("deploy/terraform.tfvars", strings.Join([]string{
			`max_retries = 2`, `ssh_ingress_cidr = "0.0.0.0/0"`, `raft_port = 80`, `name = "It's"`,
			`node_azs = ["us-east-1a", "us-east-1a", "us-east-1b"]`, ``}, "\n"))
		l.fails(l.make("deploy", login...), "ssh_ingress_cidr is wider than /16: give your own address, as 203.0.113.7/32.",
			"node_azs requires three different zones", "raft_port is 1024 to 65535.", "name is up to 31 small letters")
		l.write("deploy/terraform.tfvars", "max_retries = 2\n")
		l.fails(l.make("plan", login...), "give your own address (SSH_CIDR=ADDRESS/32)")
		l.write("deploy/terraform.tfvars", "max_retries = 2\nssh_ingress_cidr = \"192.0.2.7/32\"\n")
	})
	t.Run("type", func(t *testing.T) {
		l := in(t)
		t.Setenv("TF_VAR_ubuntu", "24.04")
		l.fails(l.make("plan", append([]string{"NODE_TYPE=c9z.large"}, login...)...),
			"c9z.large is not offered in us-east-1a: choose another node_instance_type")
		l.fails(l.make("deploy", append([]string{"CLIENT=2"}, login...)...), "CLIENT does not apply to deploy")
	})
	t.Run("graviton", func(t *testing.T) {
		l := in(t)
		t.Setenv("TF_VAR_ubuntu", "26.04")
		// With ami_id, no image is looked up.
		t.Setenv("TF_VAR_ami_id", "ami-00000000000000003")
		l.fail(t, fault{Action: "DescribeImages", Match: map[string]string{"Owner.1": "099720109477"}, Code: "UnauthorizedOperation"})
		l.fails(l.make("plan", append([]string{"NODE_TYPE=c6gd.2xlarge", "CLIENT_TYPE=c6i.large"}, login...)...),
			"c6gd.2xlarge and c6i.large have different architectures")
		l.fail(t)
		unset(t, "TF_VAR_ami_id")
		var plan bytes.Buffer
		if err := json.Compact(&plan, []byte(l.succeeds(l.make("plan", append([]string{"NODE_TYPE=c7gd.2xlarge", "FORMAT=json"}, login...)...)).stdout)); err != nil {
			t.Fatal(err)
		}
		for _, want := range []string{`"ami":"ami-00000000000000003"`, `"instance_type":"c7g.2xlarge"`, `{"arch":"arm64","glibc":"2.43"}`, "about 1.41 $ an hour"} {
			if !strings.Contains(plan.String(), want) {
				t.Errorf("the plan lacks %s", want)
			}
		}
	})
	// Terraform would find nothing there, and empty the state.
	t.Run("elsewhere", func(t *testing.T) {
		l := in(t)
		const env, stateFile = "NODE1=127.0.0.21\n", "deploy/terraform.tfstate"
		destroy := func(location string) result {
			l.write(".env", env)
			l.write(stateFile, `{"version": 4, "terraform_version": "1.5.0", "serial": 1, "lineage": "test", "resources": [
				{"mode": "managed", "type": "aws_vpc", "name": "fleet", "provider": "provider[\"registry.terraform.io/hashicorp/aws\"]",
				"instances": [{"schema_version": 1, "attributes": {"id": "vpc-1", "arn": "arn:aws:ec2:`+location+`:vpc/vpc-1"}}]}]}`)
			return l.make("destroy", "YES=1")
		}
		t.Setenv("TF_VAR_region", "us-east-1")
		for location, want := range map[string]string{
			"eu-west-1:123456789012": `the fleet is in region eu-west-1: set region = "eu-west-1"`,
			"us-east-1:210987654321": "the fleet is in AWS account 210987654321, but the credentials are for 123456789012",
		} {
			l.fails(destroy(location), want)
			if text, _ := os.ReadFile(l.path(".env")); l.state().made() != 1 || string(text) != env {
				t.Errorf("%s: a refused destroy changed the state or .env", location)
			}
		}
		unset(t, "TF_VAR_region")
		l.succeeds(destroy("eu-west-1:123456789012"))
		l.noEnv()
	})
	t.Run("no credentials", func(t *testing.T) {
		l := in(t)
		unset(t, "AWS_ACCESS_KEY_ID")
		unset(t, "AWS_SECRET_ACCESS_KEY")
		l.fails(l.make("deploy", login...), "No valid credential sources found", "aws login requires credential_process")
		l.noEnv()
		l.write("credentials.json", `{"Version": 1, "AccessKeyId": "test", "SecretAccessKey": "test"}`)
		l.write("aws-config", "[profile bridge]\ncredential_process = cat "+l.path("credentials.json")+"\n")
		t.Setenv("AWS_CONFIG_FILE", l.path("aws-config"))
		l.succeeds(l.make("plan", append([]string{"AWS_PROFILE=bridge"}, login...)...))
		l.fails(l.make("deploy", append([]string{"AWS_PROFILE=nobody"}, login...)...), "failed to get shared config profile, nobody")
	})
	t.Run("region", func(t *testing.T) {
		l := in(t)
		// This region has no zone b.
		l.write("aws-config", "[default]\nregion = ap-northeast-1\n")
		t.Setenv("AWS_CONFIG_FILE", l.path("aws-config"))
		if r := l.succeeds(l.make("plan", login...)); !strings.Contains(r.stdout, "\nzones: ap-northeast-1a, ap-northeast-1c, ap-northeast-1d\n") {
			t.Error("a new fleet is not in the profile's region")
		}
		l.write("deploy/terraform.tfvars", "max_retries = 2\nssh_ingress_cidr = \"192.0.2.7/32\"\nregion = \"atlantis-1\"\n")
		l.fails(l.make("plan", login...), "atlantis-1")
		l.write("deploy/terraform.tfvars", "max_retries = 2\nssh_ingress_cidr = \"192.0.2.7/32\"\nregion = \"us-gov-west-1\"\n")
		// The emulator has no GovCloud, so the refusals only show what was asked.
		l.fail(t, fault{Action: "DescribeImages", Match: map[string]string{"Owner.1": "513442679011"}, Code: "AskedForGovCloudImages"},
			fault{Action: "DescribeInstanceTypeOfferings", Code: "UnauthorizedOperation"})
		defer l.fail(t)
		l.fails(l.make("plan", login...), "AskedForGovCloudImages")
	})
}

// TestRefusedAtOnce is what is refused before terraform is asked.
func TestRefusedAtOnce(t *testing.T) {
	dir := t.TempDir()
	file := func(name, text string, mode os.FileMode) string {
		name = filepath.Join(dir, name)
		if err := os.WriteFile(name, []byte(text), mode); err != nil {
			t.Fatal(err)
		}
		return name
	}
	if _, err := exec.LookPath("ssh"); err != nil {
		t.Skip("no ssh on this machine: install openssh-client")
	}
	if err := os.Mkdir(filepath.Join(dir, "deploy"), 0o755); err != nil {
		t.Fatal(err)
	}
	file("deploy/hosts.tf", "", 0o644)
	const private, public = "-----BEGIN OPENSSH PRIVATE KEY-----\n", "ssh-ed25519 AAAA me@here\n"
	open := file("open", private, 0o644)
	file("open.pub", public, 0o644)
	lone := file("lone", private, 0o600)
	good := file("good", private, 0o600)
	file("good.pub", public, 0o644)
	ecdsa := file("ecdsa", private, 0o600)
	file("ecdsa.pub", "ecdsa-sha2-nistp256 AAAA\n", 0o644)
	file(".env", inventory.DeployMark+"\n", 0o644)
	t.Setenv("HOME", t.TempDir())
	for _, c := range []struct {
		name   string
		change func(*Settings)
		want   string
	}{
		{"topology", func(s *Settings) { s.Topology = "three_az" }, "TOPOLOGY=three_az: expected multi_az or single_az"},
		{"topology is no path", func(s *Settings) { s.Topology = "../multi_az" }, "TOPOLOGY=../multi_az: expected"},
		{"folder", func(s *Settings) { s.Dir = dir }, dir + ": not the folder of the terraform files"},
		{"nodes", func(s *Settings) { s.Nodes = 4 }, "CLUSTER=4: expected 3, 5 or 7 nodes"},
		{"spares", func(s *Settings) { s.Nodes, s.Spares, s.SparesSet = 7, 1, true }, "CLUSTER=7 with SPARES=1: a fleet has at most 7 nodes"},
		{"replace", func(s *Settings) { s.Replace = "node4" }, "REPLACE=node4: expected node1, node2, node3, client"},
		{"replace one of five", func(s *Settings) { s.Nodes, s.Replace = 5, "node6" }, "REPLACE=node6: expected node1, node2, node3, node4, node5, client"},
		{"clients", func(s *Settings) { s.Clients = 9 }, "CLIENTS=9: expected 1 to 8"},
		{"replace one of two clients", func(s *Settings) { s.Clients, s.Replace = 2, "client3" }, "REPLACE=client3: expected node1, node2, node3, client, client2"},
		{"ttl", func(s *Settings) { s.TTL, s.TTLSet = time.Millisecond, true }, "TTL=1ms: expected a duration such as 8h, up to a year, or 0 for never"},
		{"ttl of hosts that are not waited for", func(s *Settings) { s.TTL, s.TTLSet = time.Hour, true }, "TTL=1h0m0s with WAIT=0: "},
		{"wait", func(s *Settings) { s.Wait = -1 }, "WAIT=-1ns: expected a duration"},
		{"open key", func(s *Settings) { s.Key = open }, "SSH_KEY=" + open + ": its mode 0644 lets others read it, and ssh then refuses it: chmod 600 '" + open + "'"},
		{"absent key", func(s *Settings) { s.Key = dir + "/no" }, "no: no such file: ssh-keygen -t ed25519 -f "},
		{"ecdsa key", func(s *Settings) { s.Key = ecdsa }, "EC2 accepts only ED25519 and RSA keys"},
		{"lone key", func(s *Settings) { s.Key = lone }, "lone.pub is missing: ssh-keygen -y -f "},
		{"public key", func(s *Settings) { s.Key = good + ".pub" }, "good.pub: its public key "},
		{"no key", func(s *Settings) { s.Key = "" }, "no ssh key in ~/.ssh: SSH_KEY=FILE names one, ssh-keygen -t ed25519 makes one"},
		{"ssh options", func(s *Settings) { s.SSHOpts = "-o ProxyCommand=$(id)" }, "SSH_OPTS: '$' is not expanded"},
		{"user", func(s *Settings) { s.SSHUser = "a b" }, "SSH_USER=a b: expected letters"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := Rig{Settings: Settings{Dir: filepath.Join(dir, "deploy"), Topology: MultiAZ, Key: good, SSHUser: "ubuntu"}, Stderr: t.Output()}
			c.change(&r.Settings)
			err := r.Deploy(t.Context())
			if usage := errors.As(err, new(exit.UsageError)); !usage || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "\n") {
				t.Errorf("%v, want %s", err, c.want)
			}
			if _, err := os.Stat(filepath.Join(dir, ".env")); err != nil {
				t.Error(err)
			}
			if _, err := os.Stat(filepath.Join(dir, ".env.new")); err == nil {
				t.Error(".env.new is left")
			}
		})
	}
}
