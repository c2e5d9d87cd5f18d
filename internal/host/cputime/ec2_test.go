package cputime

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"raftrig/record"
)

// describedSysfs creates files, and symbolic links where the content starts with "->".
func describedSysfs(t *testing.T, files map[string]string) string {
	t.Helper()
	root := t.TempDir()
	for name, text := range files {
		path := filepath.Join(root, name)
		err := os.MkdirAll(filepath.Dir(path), 0o755)
		if to, link := strings.CutPrefix(text, "->"); link {
			err = errors.Join(err, os.Symlink(filepath.Join(root, to), path))
		} else {
			err = errors.Join(err, os.WriteFile(path, []byte(text), 0o755))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return root
}

func TestNetworkThrottling(t *testing.T) {
	sysfs := describedSysfs(t, map[string]string{
		"class/net/ens5/device/driver":         "->drivers/ena",
		"class/net/ens5/statistics/rx_packets": "6000\n",
		"class/net/ens5/statistics/tx_packets": "5000\n",
		"class/net/lo/statistics/rx_packets":   "99999\n",
		"ethtool": `#!/bin/sh
echo "NIC statistics:
     tx_timeout: 3
     bw_in_allowance_exceeded: 100
     bw_out_allowance_exceeded: 200
     pps_allowance_exceeded: 10
     conntrack_allowance_available: 5000
     linklocal_allowance_exceeded: 7"
`})
	t.Setenv("PATH", sysfs)
	now := readNetwork(sysfs)
	if now != (Network{Packets: 11000, Throttled: 310}) {
		t.Fatalf("%+v", now)
	}
	share := func(before Network) float64 {
		return Shares([]int{1}, []Counters{{Boot: "b", Network: before}}, []Counters{{Boot: "b", AtS: 10, Network: now}})[0].NetworkThrottled
	}
	if got := share(Network{Packets: 1000, Throttled: 10}); got != 0.03 {
		t.Errorf("%v of the packets, want 0.03", got)
	}
	if got := share(Network{}); got != 0 {
		t.Errorf("without a first reading, all throttling since boot counts: %v", got)
	}
}

func TestBurstCredits(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	for kind, want := range map[string]bool{"c6i.2xlarge": true, "c6i.4xlarge": false, "c6i.8xlarge": false, "c6in.2xlarge": false, "Standard PC": false} {
		now := readNetwork(describedSysfs(t, map[string]string{
			"class/dmi/id/product_name":          kind + "\n",
			"class/net/ens5/device/driver":       "->drivers/ena",
			"class/net/ens5/statistics/rx_bytes": "4000001000\n",
			"class/net/ens5/statistics/tx_bytes": "5000001000\n",
		}))
		before := Network{ReceivedBytes: 1000, SentBytes: 1000}
		h := Shares([]int{1}, []Counters{{Boot: "b", Network: before}}, []Counters{{Boot: "b", AtS: 10, Network: now}})[0]
		if h.NetworkBitsPerS != 4e9 || h.OnBurstCredits() != want {
			t.Errorf("%s: %+v", kind, h)
		}
	}
}

func TestDescribeDevice(t *testing.T) {
	sysfs := describedSysfs(t, map[string]string{
		"block/nvme0n1/device/model":  "Amazon Elastic Block Store   \n",
		"block/nvme0n1/nvme0n1p1/dev": "",
		"block/nvme1n1/device/model":  "Amazon EC2 NVMe Instance Storage\n",
		"block/md127/slaves/nvme1n1":  "->block/nvme1n1",
		"dev/block/259:0":             "->block/nvme1n1",
		"dev/block/259:1":             "->block/nvme0n1/nvme0n1p1",
		"dev/block/9:127":             "->block/md127",
	})
	for device, want := range map[uint64]string{
		unix.Mkdev(259, 0): "nvme1n1,Amazon EC2 NVMe Instance Storage",
		unix.Mkdev(259, 1): "nvme0n1p1,Amazon Elastic Block Store",
		unix.Mkdev(9, 127): "md127,Amazon EC2 NVMe Instance Storage",
		unix.Mkdev(0, 30):  ",",
	} {
		name, model := describeDevice(sysfs, device)
		if name+","+model != want {
			t.Errorf("%s,%s, want %s", name, model, want)
		}
		// A node that the run killed has its device from the first reading.
		run := record.Run{Cluster: record.Cluster{Nodes: []record.Node{{ID: 1, Host: &record.Environment{}}}}}
		Costs(run.Cluster.Nodes, map[int]Counters{1: {Servers: map[int]Server{1: {DeviceName: name, DeviceModel: model}}}}, nil)
		if got := run.Cluster.Nodes[0].Device + "," + run.Identity()["host.data"]; got != want {
			t.Errorf("the record has %s, want %s", got, want)
		}
	}
}

// An ordinary user may not call setns, not even for the namespace that it is in.
func TestConnsWithoutPrivileges(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	c, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	found := make(chan []conn)
	go func() {
		runtime.LockOSThread() // and not unlocked: the thread ends without its capabilities
		if err := unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &new([2]unix.CapUserData)[0]); err != nil {
			t.Error(err)
		}
		found <- conns(os.Getpid())
	}()
	if all := <-found; !slices.ContainsFunc(all, func(x conn) bool { return x.to == l.Addr().String() }) {
		t.Errorf("the connection is not among %v", all)
	}
}
