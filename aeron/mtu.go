package aeron

import (
	"errors"
	"strconv"
	"sync/atomic"

	"raftrig/loadgen"
)

// loopbackMTU is the largest MTU that the Makefile chooses by itself.
const loopbackMTU = 8192

// mtu is the flag -mtu, in bytes. The value auto is loopbackMTU until a node reports a smaller one,
// so that a client needs none of the options with which the cluster was started.
type mtu struct {
	bytes atomic.Int64
	auto  bool
	// asked is set once the nodes have been asked for theirs.
	asked atomic.Bool
}

func newMTU() *mtu {
	m := new(mtu)
	m.bytes.Store(defaultMTU)
	return m
}

func (m *mtu) get() int { return int(m.bytes.Load()) }

func (m *mtu) follow(nodes []loadgen.NodeStatus) {
	m.asked.Store(true)
	for _, n := range nodes {
		if reported, err := strconv.Atoi(n.Settings["mtu"]); err == nil && m.auto && reported < m.get() {
			m.bytes.Store(int64(reported))
		}
	}
}

// Set implements flag.Value.
func (m *mtu) Set(text string) error {
	if m.auto = text == "auto"; m.auto {
		text = strconv.Itoa(loopbackMTU)
	}
	bytes, err := strconv.ParseInt(text, 0, 64)
	if err != nil {
		return errors.New("expected a number of bytes, or auto")
	}
	m.bytes.Store(bytes)
	return nil
}

func (m *mtu) String() string { return strconv.Itoa(m.get()) }
