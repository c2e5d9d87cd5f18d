package deploycmd

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

func TestMain(m *testing.M) {
	if os.Getenv("DEPLOY_TEST") != "" {
		Main()
	}
	os.Exit(m.Run())
}

// Neither a second Ctrl-C nor a closed terminal ends deploy before terraform has saved what it knows.
func TestInterruptedTwice(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"deploy/hosts.tf": "", "deploy/versions.tf": "",
		"deploy/terraform.tfstate": `{"version":4,"resources":[{"mode":"managed","type":"aws_vpc","instances":[{}]}]}`,
		"bin/terraform": `#!/bin/sh
[ "$1" = apply ] || exit 0
trap 'told=1' INT
echo '{"type":"apply_start","@message":"begun"}'
until [ "$told" ]; do sleep 0.01; done
read -r _ <../go
echo '{"type":"apply_complete","@message":"ended"}'
echo all >saved
exit 1
`} {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	if out, err := exec.Command("mkfifo", filepath.Join(dir, "go")).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	cmd := exec.Command(os.Args[0], "destroy", "-yes", "-dir", filepath.Join(dir, "deploy"))
	cmd.Env = append(os.Environ(), "DEPLOY_TEST=1", "PATH="+filepath.Join(dir, "bin")+":"+os.Getenv("PATH"))
	out, err := cmd.StdoutPipe()
	cmd.Stderr = cmd.Stdout
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	defer cmd.Process.Kill()
	lines, said := bufio.NewScanner(out), ""
	until := func(want string) {
		t.Helper()
		for lines.Scan() {
			said += lines.Text() + "\n"
			if strings.Contains(lines.Text(), want) {
				return
			}
		}
		t.Fatalf("%q does not come: %s", want, said)
	}
	until("begun")
	cmd.Process.Signal(os.Interrupt)
	until("saving its state")
	cmd.Process.Signal(os.Interrupt)
	cmd.Process.Signal(syscall.SIGHUP)
	if err := os.WriteFile(filepath.Join(dir, "go"), []byte("\n"), 0); err != nil {
		t.Fatal(err)
	}
	until("ended")
	until("interrupted: ")
	_ = cmd.Wait()
	if _, err := os.Stat(filepath.Join(dir, "deploy/saved")); err != nil {
		t.Error(err)
	}
}

func TestUsage(t *testing.T) {
	for _, c := range []struct {
		args, out, err string
		status         int
	}{
		{"help", "usage: deploy COMMAND [flags]", "", 0},
		{"--help", "usage: deploy COMMAND [flags]", "", 0},
		{"plan -h", "usage: deploy COMMAND [flags]", "", 0},
		{"", "", `deploy: unknown command "": expected plan, deploy, extend, env or destroy (see deploy help)`, 2},
		{"apply", "", `deploy: unknown command "apply": expected`, 2},
		{"plan -no", "", "deploy: flag provided but not defined: -no", 2},
		{"deploy -wait soon", "", `deploy: invalid value "soon" for flag -wait`, 2},
		{"env now", "", `deploy: unexpected argument "now"`, 2},
		{"plan -dir ../../../deploy -topology mars", "", "deploy: TOPOLOGY=mars: expected multi_az or single_az", 2},
		{"destroy -dir ../../no-such", "", "no-such: not the folder of the terraform files", 2},
	} {
		var out, err strings.Builder
		status := run(t.Context(), strings.Fields(c.args), strings.NewReader(""), &out, &err)
		if status != c.status || !strings.Contains(out.String(), c.out) || !strings.Contains(err.String(), c.err) {
			t.Errorf("deploy %s: %d\n%s%s", c.args, status, out.String(), err.String())
		}
		if lines := strings.Count(err.String(), "\n"); lines > 1 {
			t.Errorf("deploy %s says %d lines", c.args, lines)
		}
	}
}
