package test

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"

	"raftrig/internal/system/capability"
	"raftrig/internal/testkit/short"
	"raftrig/internal/text/shell"
)

// restrictedHost is a default container or stock Ubuntu 24.04, simulated in namespaces.
type restrictedHost struct {
	container bool
	// followed is output whose advice has been followed. Nothing else lifts a restriction.
	followed string
	// profiled is set if an AppArmor profile has been loaded for the raftrig that runs.
	profiled bool
}

// advised returns what the advice has in the pattern's group.
func (h restrictedHost) advised(pattern string) (all []string) {
	for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(h.followed, -1) {
		all = append(all, m[1])
	}
	return slices.Compact(slices.Sorted(slices.Values(all)))
}

// dockerCapabilities are those of root in a default container.
const dockerCapabilities = "chown dac_override fowner fsetid kill setgid setuid setpcap net_bind_service net_raw sys_chroot mknod audit_write setfcap"

// wrap returns a script that runs another on this host. No process or mount outlives it.
func (h restrictedHost) wrap(script string) string {
	// Ubuntu's user has no capabilities, but owns root's files, and so shares Go's caches.
	devices, shm, mounts, become := []string{"/dev/net/tun", "/dev/fuse"}, "50%", h.profiled, "unshare --map-user=1000 --map-group=1000"
	setup := `mkdir /dev/proc; mount -t proc proc /dev/proc; mount -t tmpfs none /proc/sys/kernel
		ln -s /dev/proc/sys/kernel/* /proc/sys/kernel
		(cd /proc/sys/kernel; echo 1 >new; mv new apparmor_restrict_unprivileged_userns)`
	if h.container {
		devices, shm = h.advised(`--device ([\w/]+)`), append(h.advised(`--shm-size=(\w+)`), "64m")[0]
		mounts = strings.Contains(h.followed, "--security-opt apparmor=unconfined")
		become = "setpriv --inh-caps=-all --bounding-set=-all,+" + strings.ToLower(strings.Join(append(strings.Fields(dockerCapabilities), h.advised(`--cap-add (\w+)`)...), ",+"))
		setup = "mount --bind -o ro /proc/sys /proc/sys; for dir in $(findmnt -rno TARGET -t cgroup,cgroup2); do mount -o remount,bind,ro $dir; done"
		for program, pkg := range map[string]string{"ip": "iproute2", "tc": "iproute2", "nft": "nftables", "strace": "strace"} {
			if !slices.Contains(h.advised(`apt install (\w+)`), pkg) {
				setup += "\nfor file in {/usr,}/{,s}bin/" + program + "; do [ ! -x $file ] || mount --bind /dev/null $file; done"
			}
		}
	}
	if !mounts {
		self, _ := os.Executable()
		become = shell.Quote(self) + " " + withoutMounts + " " + become
	}
	inside := fmt.Sprintf(`mount -t tmpfs -o mode=755 none /mnt; mkdir -p /mnt/dev/net
		for device in /dev/{null,zero,full,random,urandom,fd,stdin,stdout,stderr} %s; do [ ! -e $device ] || cp -a $device /mnt$device; done
		mount --bind /mnt/dev /dev; umount /mnt; mkdir /dev/shm; mount -t tmpfs -o size=%s none /dev/shm
		%s
		%s bash -ec "$0" || exit`, strings.Join(devices, " "), shm, setup, become)
	return "unshare --mount-proc --pid --kill-child bash -ec " + shell.Quote(inside) + " " + shell.Quote(script)
}

// withoutMounts makes this test program run its further arguments with mount(2) denied, which
// is the first thing that AppArmor refuses on both hosts.
const withoutMounts = "without-mounts"

func init() { // it runs on one thread, whose filter exec keeps
	if len(os.Args) < 3 || os.Args[1] != withoutMounts {
		return
	}
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // the number of the system call
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.SYS_MOUNT, Jf: 1},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ERRNO | uint32(unix.EACCES)},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	if _, _, errno := unix.Syscall(unix.SYS_PRCTL, unix.PR_SET_SECCOMP, unix.SECCOMP_MODE_FILTER, uintptr(unsafe.Pointer(&program))); errno != 0 {
		panic(errno)
	}
	panic(unix.Exec("/usr/bin/env", append([]string{"env"}, os.Args[2:]...), os.Environ()))
}

// follow returns the host after the steps that a command of this raftrig has printed.
func (h restrictedHost) follow(u *user, output, raftrig string) restrictedHost {
	u.t.Helper()
	h.followed = output
	for _, script := range h.advised(`sudo (\S+\.sh)`) {
		program, err := filepath.EvalSymlinks(raftrig)
		if err != nil {
			u.t.Fatal(err)
		}
		// A double of the parser keeps the profile out of this host's kernel.
		u.run("unshare --mount sh -ec "+shell.Quote(`mount -t tmpfs none /etc; mkdir /etc/apparmor.d /etc/bin
			printf '#!/bin/sh\ncat >/etc/loaded\n' >/etc/bin/apparmor_parser; chmod +x /etc/bin/*; PATH=/etc/bin:$PATH
			"$0"; cmp /etc/loaded /etc/apparmor.d/*; cat /etc/loaded; "$0" remove; rmdir /etc/apparmor.d`)+" "+script,
			0, `^profile \S+ "`+regexp.QuoteMeta(program)+`" flags=\(unconfined\) \{\s+userns,\s+\}`)
		h.profiled = true
	}
	return h
}

const (
	advisesFlags   = "--cap-add SYS_ADMIN"
	advisesShm     = `/dev/shm has 6\d MiB free.*--shm-size=4g.*DURABLE=written`
	advisesProfile = `AppArmor with sudo /\S+/scripts/apparmor.sh`
	etcdOnDisk     = "raftrig etcd up DURABLE=written; trap 'raftrig etcd clean' EXIT; "
)

// restrictedSteps has what differs from quickSteps. A command that gives the advice in container
// or ubuntu has to work once that is followed, and any other at once.
var restrictedSteps = map[string]struct{ script, want, container, ubuntu string }{
	"make compare": {"%s RATE=200 WINDOW=1s || [ $? = 2 ]", "RTT=20ms\n^hashiraft  .*(/s|INVALID) \n^etcdraft  .*(/s|INVALID) \n^dragonboat  .*(/s|INVALID) \n^wrote results/report.html",
		"comparing on loopback.*" + advisesFlags, "comparing on loopback.*" + advisesProfile},
	// Of its packages, this one needs mounts.
	"make test":      {script: "CGO_ENABLED=0 go test -trimpath -vet=off -count=1 -v -run 'Product/(FullDisk|RunAndVerify)' ./dragonboat", want: "^ +--- SKIP: TestProduct/FullDisk\n^ok"},
	"raftrig choose": {"%s PRODUCTS=dragonboat ONLY=rate TIME_LIMIT=1m WINDOW=1s" + evenIfInvalid + "; ls results/dragonboat", `^\d+T\d+-.*\.json$`, "", ""},
	"raftrig faults": {"%s REPEATS=1 RATE=100 WARMUP=1s MEASURE=1s FAULTS='1s cut follower for 500ms'" + evenIfInvalid, "^cut follower for 500ms ", advisesFlags, advisesProfile},
	"raftrig hashiraft ab": {script: "%s PAIRS=7 PAUSE=0 CLUSTER=1 ELECTION_TIMEOUT=300ms THREADS=2 WARMUP=0 MEASURE=0.2s FLAGS='" + lenient + "' || [ $? -gt 2 ]; ls results/hashiraft/*-closed-2*.json | wc -l",
		want: `^(1[4-9]|[2-9]\d)$`},
	"raftrig etcd diagnose": {script: etcdOnDisk + "%s MEASURE=1s"},
	"raftrig etcd client":   {script: etcdOnDisk + "%s THREADS=2 WARMUP=0 MEASURE=0.5s" + evenIfInvalid},
	"raftrig doctor": {want: "^  etcd +ok$\n^  dragonboat +ok$\n^  RTT +ok$\n^  network faults +ok$",
		container: "^  etcd +" + advisesShm + "\n^  dragonboat +ok$\n^  RTT .*" + advisesFlags, ubuntu: "^  RTT .*" + advisesProfile},
}

// In a default container and on stock Ubuntu 24.04, each command of the README works, or names
// what makes it work.
func TestQuickStartOnRestrictedHosts(t *testing.T) {
	short.Skip(t, "real clusters")
	capability.Require(t, capability.Root, capability.Filter, capability.Debian("setpriv", "util-linux"))
	if exec.Command("git", "rev-parse", "HEAD").Run() != nil {
		t.Skip("this is not a git repository")
	}
	here, _ := os.Getwd()
	top := t.TempDir()
	env := append(os.Environ(), "MAKEFLAGS=", "MAKELEVEL=", "BUILT="+here+"/bin", "PATH="+top+"/.local/bin:"+os.Getenv("PATH"))
	newUser(t, top, env).run(`git clone -q "file://${BUILT%/bin}" clone; cd clone; go mod download github.com/hashicorp/raft
		cp -R --no-preserve=mode "$(go list -m -f '{{.Dir}}' github.com/hashicorp/raft)" ../my-raft; mkdir bin ../runs`, 0, "")
	for _, command := range quickStart(t) {
		step := stepFor(t, command)
		if step.script == "" {
			continue
		}
		own := restrictedSteps[step.prefix]
		command = strings.ReplaceAll(endpointsRE.ReplaceAllLiteralString(command, "ENDPOINTS=$NODE1:2379"), "~", top)
		script := strings.Replace(cmp.Or(own.script, step.script), "%s", command, 1)
		want := strings.Replace(cmp.Or(own.want, step.want), "/prefix/", "/", 1)
		dir, raftrig := top+"/runs", top+"/.local/bin/raftrig"
		if strings.HasPrefix(command, "make ") {
			dir, raftrig = top+"/clone", top+"/clone/bin/raftrig"
		}
		for _, c := range [][2]string{{"container", own.container}, {"ubuntu", own.ubuntu}} {
			t.Run(step.prefix+"/"+c[0], func(t *testing.T) {
				host, u := restrictedHost{container: c[0] == "container"}, newUser(t, dir, append(env, "TMPDIR="+top))
				u.run("rm -rf results", 0, "") // a finished plan would measure nothing
				if advice := c[1]; advice != "" {
					out := u.run(host.wrap(script)+" || :", 0, advice)
					t.Log(out)
					host = host.follow(u, out, raftrig)
				}
				t.Log(u.run(host.wrap(script), 0, want))
			})
		}
	}
}
