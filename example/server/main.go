// Command example-server is one node of the store.
package main

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"time"

	"raftrig/example/store"
)

func main() {
	id := flag.Int("id", 0, "this node's `number`, from 1")
	peers := flag.String("peers", "", "`host:port` of every node, with commas")
	lose := flag.Int("lose", 0, "forget every `n`-th write, to see make verify fail")
	var t store.Throttle
	flag.IntVar(&t.Capacity, "capacity", 0, "serve at most `n` requests per second; 0 for no limit")
	flag.DurationVar(&t.Stall, "stall", 0, "periodically serve nothing for this `time`")
	flag.DurationVar(&t.StallEvery, "stall-every", 15*time.Second, "`period` of the stalls, counted from the first request")
	var disk store.Disk
	durable := flag.String("durable", "memory", "memory, written or synced")
	flag.StringVar(&disk.Dir, "data", "", "`folder` of the log, unless it is in memory")
	flag.Duration("election-timeout", 0, "ignored: node 1 always leads")
	flag.Parse()
	if disk.Sync = *durable == "synced"; disk.Durability() != *durable {
		fmt.Fprintf(os.Stderr, "example-server: -durable %q -data %q: use memory without a folder, or written or synced with one\n", *durable, disk.Dir)
		os.Exit(2)
	}
	if t.Capacity < 0 || t.Stall < 0 || t.Stall >= t.StallEvery {
		fmt.Fprintf(os.Stderr, "example-server: -capacity %d -stall %v -stall-every %v: use no negative value, and a stall shorter than its period\n", t.Capacity, t.Stall, t.StallEvery)
		os.Exit(2)
	}
	addrs := strings.Split(*peers, ",")
	if *id < 1 || *id > len(addrs) || *lose < 0 {
		fmt.Fprintf(os.Stderr, "example-server: -id %d -peers %s -lose %d: expected the number of one of the peers, and none below 0\n", *id, *peers, *lose)
		os.Exit(2)
	}
	fmt.Fprintln(os.Stderr, "example-server:", store.ServeOn(disk, *id, addrs, *lose, t))
	os.Exit(1)
}
