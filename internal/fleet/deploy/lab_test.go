package deploy

import (
	"bufio"
	"bytes"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"raftrig/internal/host/inventory"
	"raftrig/internal/host/output"
	"raftrig/internal/system/capability"
	"raftrig/internal/system/osfile"
	"raftrig/internal/testkit/keep"
)

// lack skips a test for what the machine lacks, or fails it with TF_REQUIRED=1.
func lack(t *testing.T, format string, args ...any) {
	t.Helper()
	if os.Getenv("TF_REQUIRED") != "" {
		t.Fatalf(format, args...)
	}
	t.Skipf(format, args...)
}

func repository(t *testing.T) string {
	t.Helper()
	root, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	return root
}

// ec2 is an EC2 on loopback: testdata/ec2/double.py.
type ec2 struct{ url string }

// python gives an interpreter with moto, in bin/moto-venv, which is kept.
func python(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(repository(t), "bin", "moto-venv")
	interpreter := filepath.Join(dir, "bin", "python")
	want, err := os.ReadFile("testdata/ec2/requirements.txt")
	if err != nil {
		t.Fatal(err)
	}
	// What it was made of lies in it, when it was made completely.
	mark := filepath.Join(dir, "requirements.txt")
	if have, err := os.ReadFile(mark); err == nil && bytes.Equal(have, want) && exec.Command(interpreter, "-c", "import moto").Run() == nil {
		return interpreter
	}
	for _, argv := range [][]string{
		{"python3", "-m", "venv", "--clear", dir},
		{interpreter, "-m", "pip", "install", "--quiet", "--disable-pip-version-check", "--no-compile", "-r", "testdata/ec2/requirements.txt"},
	} {
		if out, err := exec.Command(argv[0], argv[1:]...).CombinedOutput(); err != nil {
			lack(t, "no EC2 to test against: %s: %v: %s", strings.Join(argv[:3], " "), err, output.LastLine(out))
		}
	}
	if err := os.WriteFile(mark, want, 0o644); err != nil {
		t.Fatal(err)
	}
	return interpreter
}

// child starts a command that does not outlive this process.
func child(cmd *exec.Cmd) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	started := make(chan error)
	go func() {
		runtime.LockOSThread() // the kernel counts the thread as the parent
		err := cmd.Start()
		started <- err
		if err == nil {
			_, _ = cmd.Process.Wait()
		}
		runtime.UnlockOSThread()
	}()
	return <-started
}

// startEC2 starts one whose instances have hosts, when it is given those.
func startEC2(t *testing.T, h *hostsByProxy) *ec2 {
	t.Helper()
	cmd := exec.Command(python(t), "testdata/ec2/double.py")
	if h != nil && h.booted {
		cmd.Args = append(cmd.Args, filepath.Join(h.dir, "login"))
	}
	in, inEnd, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	outEnd, out, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	complaint, err := os.Create(filepath.Join(t.TempDir(), "double"))
	if err != nil {
		t.Fatal(err)
	}
	cmd.Stdin, cmd.Stdout, cmd.Stderr = in, out, complaint
	err = child(cmd)
	in.Close()
	out.Close()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		inEnd.Close()             // it ends with its input
		_, _ = io.ReadAll(outEnd) // which closes this
		outEnd.Close()
		complaint.Close()
	})
	port, err := bufio.NewReader(outEnd).ReadString('\n')
	if err != nil {
		text, _ := os.ReadFile(complaint.Name())
		t.Fatalf("the double does not start: %s", text)
	}
	return &ec2{"http://127.0.0.1:" + strings.TrimSpace(port)}
}

// fault is one that the double is told to commit.
type fault struct {
	Action  string            `json:"action"`
	Match   map[string]string `json:"match,omitempty"`
	Code    string            `json:"code"`
	Message string            `json:"message"`
	// Hold carries out the call, and withholds its answer until the faults change.
	Hold bool `json:"hold"`
}

// fail has calls fail from now on; without faults none does.
func (e *ec2) fail(t *testing.T, faults ...fault) {
	t.Helper()
	text, err := json.Marshal(append([]fault{}, faults...))
	if err != nil {
		t.Fatal(err)
	}
	req, err := http.NewRequest(http.MethodPut, e.url+"/faults", bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	e.do(t, req)
}

func (e *ec2) do(t *testing.T, req *http.Request) string {
	t.Helper()
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != http.StatusOK {
		t.Fatalf("%s: %v: %s", resp.Status, err, text)
	}
	return string(text)
}

// describe asks the double itself.
func (e *ec2) describe(t *testing.T, action string) string {
	t.Helper()
	req, err := http.NewRequest(http.MethodPost, e.url, strings.NewReader("Version=2016-11-15&Action="+action))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	req.Header.Set("Authorization", "AWS4-HMAC-SHA256 Credential=test/20260101/us-east-1/ec2/aws4_request, SignedHeaders=host, Signature=none")
	return e.do(t, req)
}

// on gives the public addresses of the instances that run.
func (e *ec2) on(t *testing.T) (all []string) {
	t.Helper()
	var d struct {
		Instances []struct {
			State string `xml:"instanceState>name"`
			IP    string `xml:"ipAddress"`
		} `xml:"reservationSet>item>instancesSet>item"`
	}
	if err := xml.Unmarshal([]byte(e.describe(t, "DescribeInstances")), &d); err != nil {
		t.Fatal(err)
	}
	for _, x := range d.Instances {
		if x.State == "running" {
			all = append(all, x.IP)
		}
	}
	return all
}

// hostsByProxy makes ssh reach hosts that are on no network of this one: it gives
// options by which ssh starts an sshd for each connection. What a host is asked to run
// runs in a folder of its own, with the programs of bin before others.
type hostsByProxy struct {
	dir, key string
	// booted says that there are only those that an EC2 has booted, each in namespaces of
	// its own. Else each address is one, and all of them are this machine.
	booted bool
}

func startHosts(t *testing.T, booted bool) *hostsByProxy {
	t.Helper()
	for _, tool := range []string{"ssh", "ssh-keygen", "/usr/sbin/sshd"} {
		if _, err := exec.LookPath(tool); err != nil {
			lack(t, "no %s on this machine: install openssh-server and openssh-client", tool)
		}
	}
	capability.Require(t, capability.Login)
	h := &hostsByProxy{dir: t.TempDir(), booted: booted}
	t.Cleanup(keep.Files(t))
	h.key = filepath.Join(h.dir, "key")
	if os.Geteuid() == 0 {
		// sshd wants it, and a package that never started its service has not
		// made it. It stays, because other packages' tests may have an sshd too.
		if err := os.Mkdir("/run/sshd", 0o755); err != nil && !errors.Is(err, fs.ErrExist) {
			t.Fatal(err)
		}
	}
	for _, file := range []string{h.key, filepath.Join(h.dir, "host_key")} {
		if out, err := exec.Command("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", file).CombinedOutput(); err != nil {
			t.Fatalf("ssh-keygen: %v: %s", err, out)
		}
	}
	h.write(t, "sshd", fmt.Sprintf(`HostKey %[1]s/host_key
AuthorizedKeysFile %[1]s/key.pub
PidFile none
UsePAM no
StrictModes no
PasswordAuthentication no
KbdInteractiveAuthentication no
PermitRootLogin prohibit-password
ForceCommand exec %[1]s/login $HOST "$SSH_ORIGINAL_COMMAND"
`, h.dir), 0o600)
	h.write(t, "login", fmt.Sprintf(`#!/bin/sh
export PATH=%[1]s/bin:$PATH RAFTRIG_BY_ID=%[1]s/by-id RAFTRIG_STATE=%[1]s/home-$1/state RAFTRIG_UNUSED=%[2]d RAFTRIG_TICK=1
mkdir -p $RAFTRIG_STATE && cd %[1]s/home-$1 && exec /bin/sh -c "$2"
`, h.dir, unused), 0o755)
	// A host is down when there is a file of its address.
	enter := ""
	if booted {
		enter = `pid=$(cat ` + h.dir + `/login-$1) && kill -0 $pid && exec nsenter --net=/proc/$pid/ns/net --mount=/proc/$pid/ns/mnt --pid=/proc/$pid/ns/pid_for_children \
  `
	}
	h.write(t, "proxy", fmt.Sprintf("#!/bin/sh\ntest ! -e %[1]s/down-$1 || exit\n%[2]s/usr/sbin/sshd -i -f %[1]s/sshd -o \"SetEnv=HOST=$1 SHLVL=2\"\n", h.dir, enter), 0o755)
	h.write(t, "ssh", fmt.Sprintf("Host *\n  ProxyCommand %s/proxy %%h\n", h.dir), 0o600)
	h.write(t, "bin/cloud-init", fmt.Sprintf("#!/bin/sh\necho \"$*\" >>%[1]s/asked\nexit $(cat %[1]s/cloud-init-status 2>/dev/null || echo 0)\n", h.dir), 0o755)
	h.write(t, "bin/mountpoint", fmt.Sprintf("#!/bin/sh\ntest ! -e %s/unmounted\n", h.dir), 0o755)
	h.write(t, "bin/poweroff", "#!/bin/sh\nkill 1\n", 0o755)
	// The hosts cannot reach the EC2, which finds this file when they are off.
	h.write(t, "bin/raftrig-terminate", "#!/bin/sh\n: >$RAFTRIG_STATE/terminate\n", 0o755)
	h.write(t, "by-id/nvme-Amazon_EC2_NVMe_Instance_Storage_AWS1", "", 0o644)
	script, err := os.ReadFile(scripts + "ttl.sh")
	if err != nil {
		t.Fatal(err)
	}
	h.write(t, "bin/raftrig-ttl", string(script), 0o755)
	return h
}

// unused is after how many seconds without use a host may end itself here.
const unused = 20

func (h *hostsByProxy) write(t *testing.T, name, text string, mode fs.FileMode) {
	t.Helper()
	file := filepath.Join(h.dir, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(text), mode)); err != nil {
		t.Fatal(err)
	}
}

func (h *hostsByProxy) remove(t *testing.T, name string) {
	t.Helper()
	if err := os.Remove(filepath.Join(h.dir, name)); err != nil {
		t.Fatal(err)
	}
}

// lab is a raftrig of its own, with a state, an .env and results, against an EC2.
type lab struct {
	t    *testing.T
	root string
	*ec2
}

// knobs are variables of make that this environment may hold.
var knobs = strings.Fields("TOPOLOGY CLUSTER CLIENTS TTL REPLACE SSH_KEY SSH_CIDR NODE_TYPE CLIENT_TYPE WAIT YES JSON SSH_USER SSH_OPTS REMOTE_DIR DEPLOY_DIR")

// newLab gives one whose commands have the environment of this process, with
// what leads to the EC2.
func newLab(t *testing.T, e *ec2) *lab {
	t.Helper()
	l := &lab{t: t, root: t.TempDir(), ec2: e}
	for _, pattern := range []string{"Makefile", "*.mk", "*/*.mk", "*/Makefile", "gateway/*/*.mk", "deploy/*.tf", "deploy/*_az.tfvars", "deploy/*.sh"} {
		files, err := filepath.Glob(filepath.Join(repository(t), pattern))
		if err != nil || len(files) == 0 {
			t.Fatal(pattern, err)
		}
		for _, file := range files {
			name, err := filepath.Rel(repository(t), file)
			if err != nil {
				t.Fatal(err)
			}
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			l.write(name, string(text))
		}
	}
	// What the verbs build is built, once.
	if err := programs(); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(filepath.Join(repository(t), "bin"), l.path("bin")); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"path/go", "scripts/go-programs.sh"} {
		l.write(name, "#!/bin/sh\n")
		if err := os.Chmod(l.path(name), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	l.write("deploy/terraform.tfvars", "max_retries = 2\nssh_ingress_cidr = \"192.0.2.7/32\"\n")
	l.write("aws", "")
	for _, kv := range os.Environ() {
		key, value, _ := strings.Cut(kv, "=")
		if slices.Contains(knobs, key) || strings.HasPrefix(key, "AWS_") || strings.HasPrefix(key, "TF_VAR_") || strings.HasPrefix(key, "MAKE") || key == "MFLAGS" ||
			key == "TF_CLI_CONFIG_FILE" && !osfile.Exists(value) {
			unset(t, key)
		}
	}
	for key, value := range map[string]string{
		"AWS_ENDPOINT_URL": e.url, "AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test",
		"AWS_EC2_METADATA_DISABLED": "true", "CHECKPOINT_DISABLE": "1",
		"AWS_CONFIG_FILE": l.path("aws"), "AWS_SHARED_CREDENTIALS_FILE": l.path("aws"),
		"RAFTRIG_UNUSED": fmt.Sprint(unused),
		"GOGC":           "400", // terraform and its provider load 500 MB for each command
	} {
		t.Setenv(key, value)
	}
	return l
}

var programs = sync.OnceValue(func() error {
	out, err := exec.Command("make", "-s", "-C", "../../..", "bin/raftrig", "bin/fleet", "bin/hashiraft-server", "bin/hashiraft-client").CombinedOutput()
	if err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
})

// unset takes a variable out of the environment until the test's end.
func unset(t *testing.T, key string) {
	t.Helper()
	t.Setenv(key, "")
	os.Unsetenv(key)
}

// initialize has terraform take its provider, or skips.
func (l *lab) initialize() {
	l.t.Helper()
	if err := l.rig().init(l.t.Context()); err != nil {
		lack(l.t, "no AWS provider: %v", err)
	}
}

func (l *lab) rig() *Rig {
	return &Rig{Settings: Settings{Dir: l.path("deploy")}, Mirror: os.Getenv("TF_MIRROR"), Stderr: l.t.Output()}
}

func (l *lab) state() *state {
	l.t.Helper()
	st, err := l.rig().state()
	if err != nil {
		l.t.Fatal(err)
	}
	return st
}

func (l *lab) path(name string) string { return filepath.Join(l.root, name) }

func (l *lab) write(name, text string) {
	l.t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(l.path(name)), 0o755), os.WriteFile(l.path(name), []byte(text), 0o644)); err != nil {
		l.t.Fatal(err)
	}
}

// result is how a verb ended.
type result struct {
	stdout, stderr string
	ok             bool
}

// make runs a verb of the root's Makefile with variables, each KEY=VALUE.
func (l *lab) make(verb string, variables ...string) result {
	l.t.Helper()
	cmd := exec.Command("make", append([]string{"--no-print-directory", "-C", l.root, verb}, variables...)...)
	cmd.Env = append(os.Environ(), "PATH="+l.path("path")+":"+os.Getenv("PATH"))
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	begun := time.Now()
	err := cmd.Run()
	if err != nil && !errors.As(err, new(*exec.ExitError)) {
		l.t.Fatal(err)
	}
	l.t.Logf("make %s %s: %.0f s\n%s%s", verb, strings.Join(variables, " "), time.Since(begun).Seconds(), clip(stdout.String()), stderr.String())
	return result{stdout.String(), stderr.String(), err == nil}
}

func clip(s string) string { return s[:min(len(s), 2000)] }

// succeeds and fails hold a result against what it has to be.
func (l *lab) succeeds(r result) result {
	l.t.Helper()
	if !r.ok {
		l.t.Fatal("it failed")
	}
	return r
}

func (l *lab) fails(r result, want ...string) {
	l.t.Helper()
	if r.ok {
		l.t.Fatal("it succeeded")
	}
	for _, w := range want {
		if !slices.ContainsFunc(strings.Split(r.stderr, "\n"), func(line string) bool {
			return (strings.HasPrefix(line, "deploy: ") || strings.HasPrefix(line, "raftrig: ")) && strings.Contains(line, w)
		}) {
			l.t.Errorf("no line of deploy says %q", w)
		}
	}
}

// inventory loads .env as the products' commands do, and requires a fleet of
// that topology and size.
func (l *lab) inventory(topology string, nodes, clients int) inventory.Inventory {
	l.t.Helper()
	if _, err := os.Stat(l.path(".env")); err != nil {
		l.t.Fatal(err)
	}
	inv, err := inventory.Load(l.path(".env"))
	if err != nil {
		l.t.Fatal(err)
	}
	zones := make(map[string]int)
	for _, h := range append([]inventory.Host{inv.Client}, inv.Nodes[0].Host, inv.Nodes[1].Host, inv.Nodes[2].Host) {
		if h.Addr == "" || !strings.HasPrefix(h.Private, "10.") || !strings.HasPrefix(h.Zone, "use1-az") {
			l.t.Errorf("host %+v", h)
		}
		zones[h.Zone]++
	}
	want := map[string]int{MultiAZ: 3, SingleAZ: 1}[topology]
	if len(zones) != want || zones[inv.Client.Zone] < 2 || inv.Client.Zone != inv.Nodes[0].Zone {
		l.t.Errorf("%s has zones %v", topology, zones)
	}
	text, err := os.ReadFile(l.path(".env"))
	if n := len(regexp.MustCompile(`(?m)^CLIENT[2-8]?=`).FindAll(text, -1)); err != nil || n != clients || len(inv.Nodes) != nodes {
		l.t.Errorf("%d nodes, %d clients in\n%s", len(inv.Nodes), n, text)
	}
	if inv.Topology != topology || inv.Transport != inventory.TransportSSH || inv.SSHUser == "" || inv.SSHKey == "" {
		l.t.Errorf("%+v", inv)
	}
	return inv
}

func (l *lab) noEnv() {
	l.t.Helper()
	for _, name := range []string{".env", ".env.new"} {
		if _, err := os.Stat(l.path(name)); !errors.Is(err, fs.ErrNotExist) {
			l.t.Errorf("%s is there (%v)", name, err)
		}
	}
}

// changes gives what make plan would do, by address.
func (l *lab) changes(variables ...string) map[string][]string {
	l.t.Helper()
	r := l.succeeds(l.make("plan", append(variables, "FORMAT=json")...))
	var p struct {
		Changes []struct {
			Address string
			Change  struct{ Actions []string }
		} `json:"resource_changes"`
	}
	if err := json.Unmarshal([]byte(r.stdout), &p); err != nil {
		l.t.Fatal(err)
	}
	if len(p.Changes) == 0 {
		l.t.Fatal("the plan names no resource")
	}
	changes := make(map[string][]string)
	for _, c := range p.Changes {
		if a := c.Change.Actions; !slices.Equal(a, []string{"no-op"}) {
			changes[c.Address] = a
		}
	}
	return changes
}

// variables lead to the hosts.
func (h *hostsByProxy) variables(t *testing.T) []string {
	t.Helper()
	me, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	return []string{"SSH_USER=" + me.Username, "SSH_KEY=" + h.key, "SSH_OPTS=-F " + filepath.Join(h.dir, "ssh"), "WAIT=2m"}
}
