package capability

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"raftrig/internal/text/shell"
)

// The needs are functions, because variables would be initialized at the start of every client
// that shares an executable with common-client.

// IP is the program that configures networks.
func IP(u User) string { return Debian("ip", "iproute2")(u) }

// NFT is the program that configures packet filters.
func NFT(u User) string { return Debian("nft", "nftables")(u) }

// SSH is the ssh client.
func SSH(u User) string { return Debian("ssh", "openssh-client")(u) }

// Terraform is the program that creates EC2 hosts.
func Terraform(u User) string {
	return Program("terraform", "see https://developer.hashicorp.com/terraform/install")(u)
}

// FUSE provides the disks for power failures.
func FUSE(u User) string { return device("/dev/fuse", "load the fuse module")(u) }

// TUN delays packets for the delay fault.
func TUN(u User) string { return device("/dev/net/tun", "load the tun module")(u) }

// CPULatency keeps idle CPUs polling.
func CPULatency(u User) string {
	return device("/dev/cpu_dma_latency", "the kernel has no CPU idle management")(u)
}

// Root is the user root, also that of a user namespace.
func Root(u User) string {
	if u.isRoot() {
		return ""
	}
	return "requires root"
}

// Namespaces are network and mount namespaces of a command's own, as fleet alone uses.
func Namespaces(u User) string { return first(Debian("unshare", "util-linux"), canUnshare)(u) }

func canUnshare(u User) string {
	switch {
	case u.canAlone("mount -t tmpfs tmpfs /dev/shm"):
		return ""
	case u.isRoot():
		return "namespaces are not available: start the container with " + containerFlags
	}
	return "user namespaces are not available: " + allowUserNamespaces()
}

// containerFlags of docker run allow a Network. Docker's own AppArmor profile denies every mount.
const containerFlags = "--cap-add SYS_ADMIN --cap-add NET_ADMIN --security-opt apparmor=unconfined"

func allowUserNamespaces() string {
	// Ubuntu 24.04 denies a program without a profile all capabilities in its user namespaces.
	if restricted, _ := os.ReadFile("/proc/sys/kernel/apparmor_restrict_unprivileged_userns"); strings.TrimSpace(string(restricted)) != "1" {
		return "run as root, or allow them (sysctl user.max_user_namespaces)"
	}
	// A container sees its host's setting, and has a profile of its own.
	if label, _ := os.ReadFile("/proc/self/attr/current"); strings.Contains(string(label), "(enforce)") {
		return "run as root, in a container also with " + containerFlags
	}
	self, _ := os.Executable()
	script := filepath.Join(self, "../../scripts/apparmor.sh")
	if _, err := os.Stat(script); err != nil { // as for a test
		return "run as root, or sysctl -w kernel.apparmor_restrict_unprivileged_userns=0"
	}
	return "allow them for raftrig in AppArmor with sudo " + shell.Arg(script)
}

// PrivateFleet returns everything that this user lacks for fleet alone and for further needs,
// so that one attempt can repair it all, or "".
func PrivateFleet(further ...Need) string {
	return strings.Join(Self.Missing(append([]Need{Namespaces, IP, Network}, further...)...), "; ")
}

// SharedMemory is free space in /dev/shm, which has only 64 MiB in a default container.
func SharedMemory(mib int) Need {
	return func(User) string {
		var fs syscall.Statfs_t
		err := syscall.Statfs("/dev/shm", &fs)
		free := int64(fs.Bavail) * fs.Bsize >> 20
		if err != nil || fs.Blocks == 0 || free >= int64(mib) { // a tmpfs without a limit has no blocks
			return ""
		}
		// Logs grow during a run, and unused space costs nothing.
		return fmt.Sprintf("/dev/shm has %d MiB free, and %d MiB are required: enlarge it (docker run --shm-size=%dg)", free, mib, max(4, mib>>10+1))
	}
}

// Network is a fleet's network in Namespaces.
func Network(u User) string {
	return first(Namespaces, IP, alone("ip link add type veth; ip link add type bridge",
		"no virtual network: load the veth and bridge modules, or give the container CAP_NET_ADMIN"))(u)
}

// Filter drops packets in a Network.
func Filter(u User) string {
	return first(Network, NFT, alone("nft 'add table inet probe { flags owner; }'",
		"no nftables table with an owner: requires Linux 5.12 with the nf_tables module, and nftables 0.9.9"))(u)
}

// Trace runs strace, which slows and stalls disks.
func Trace(u User) string { return first(Debian("strace", "strace"), canTrace)(u) }

func canTrace(u User) string {
	if !u.can("strace -o /dev/null true") {
		return "ptrace is not permitted: give the container CAP_SYS_PTRACE"
	}
	return ""
}

// Ping sends an echo request to the loopback address.
func Ping(u User) string { return first(Debian("ping", "iputils-ping"), canPing)(u) }

func canPing(u User) string {
	if !u.can("ping -c 1 -W 1 127.0.0.1") {
		return "ping is not permitted: run as root, or set sysctl net.ipv4.ping_group_range"
	}
	return ""
}

func alone(script, otherwise string) Need {
	return func(u User) string {
		if u.canAlone(script) {
			return ""
		}
		return otherwise
	}
}

// Login is an account whose shell lets sshd run commands. That of nobody does not.
func Login(u User) string {
	if !u.can(`shell=$(getent passwd "$(id -u)" | cut -d: -f7); id -un; "${shell:-/bin/sh}" -c true`) {
		return "this account has no login shell: run as another user"
	}
	return ""
}
