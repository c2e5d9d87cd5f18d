package nats

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"raftrig/internal/run/safety"
	"raftrig/loadgen/clustertest"
	"raftrig/record"
	"raftrig/record/history"
)

// replicated answers the inspection's requests for three servers whose replicas may differ, which
// real ones cannot be made to do. Server n1 leads all streams.
type replicated struct {
	t *testing.T
	// numbers returns the writes in one replica.
	numbers func(node, group int) []uint64

	mu        sync.Mutex
	consumers map[string]*placed
}

type placed struct {
	node int
	left []uint64
}

func (r *replicated) listen(node int) netip.AddrPort {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(func() { l.Close() })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			go r.serve(conn, node)
		}
	}()
	return netip.MustParseAddrPort(l.Addr().String())
}

func (r *replicated) serve(conn net.Conn, node int) {
	defer conn.Close()
	fmt.Fprintf(conn, "INFO {\"server_name\": \"n%d\", \"cluster\": \"c\", \"headers\": true, \"jetstream\": true}\r\n", node)
	in, sid := bufio.NewReader(conn), ""
	for line, err := in.ReadString('\n'); err == nil; line, err = in.ReadString('\n') {
		switch words := strings.Fields(line); words[0] {
		case "PING":
			fmt.Fprint(conn, "PONG\r\n")
		case "SUB":
			sid = words[len(words)-1]
		case "PUB":
			size, _ := strconv.Atoi(words[len(words)-1])
			body := make([]byte, size+2)
			_, _ = io.ReadFull(in, body)
			r.answer(node, words[1], words[2], body, func(subject string, payload []byte) {
				fmt.Fprintf(conn, "MSG %s %s %d\r\n%s\r\n", subject, sid, len(payload), payload)
			})
		}
	}
}

func (r *replicated) answer(node int, subject, reply string, body []byte, send func(subject string, payload []byte)) {
	var asked struct {
		Seq, Batch int
		Config     struct {
			From int `json:"opt_start_seq"`
		}
	}
	_ = json.Unmarshal(body, &asked)
	verb, path, _ := strings.Cut(strings.TrimPrefix(subject, "$JS.API."), "."+groupPrefix)
	name, _, _ := strings.Cut(groupPrefix+path, ".")
	group, _, _ := parseName(name)
	value := func(number uint64) []byte { return binary.LittleEndian.AppendUint64(nil, number) }
	r.mu.Lock()
	defer r.mu.Unlock()
	switch c := r.consumers[path]; verb {
	case "STREAM.INFO": // such large messages that a batch has two
		last := len(r.numbers(1, group))
		send(reply, fmt.Appendf(nil, `{"state": {"first_seq": 1, "last_seq": %d, "messages": %[1]d, "bytes": %d}}`, last, last*800_000))
	case "STREAM.MSG.GET":
		data, _ := json.Marshal(value(r.numbers(1, group)[asked.Seq-1]))
		send(reply, fmt.Appendf(nil, `{"message": {"data": %s}}`, data))
	case "CONSUMER.CREATE":
		c = &placed{node: 1 + rand.N(3)}
		c.left, r.consumers[path] = r.numbers(c.node, group)[asked.Config.From-1:], c
		send(reply, fmt.Appendf(nil, `{"num_pending": %d, "cluster": {"leader": "n%d"}}`, len(c.left), c.node))
	case "CONSUMER.MSG.NEXT":
		if c.node != node || asked.Batch > len(c.left) {
			r.t.Errorf("node %d was asked for %d messages of a consumer with %d on node %d", node, asked.Batch, len(c.left), c.node)
		}
		for ; asked.Batch > 0 && len(c.left) > 0; asked.Batch, c.left = asked.Batch-1, c.left[1:] {
			send(streams(2).subject(group), value(c.left[0]))
		}
	}
}

// A consumer serves whichever node gets it, and what it reads must count for that node alone.
func TestInspectionTellsReplicasApart(t *testing.T) {
	const all, first, perStream = streams(2 * readersAtOnce), 1000, 5
	number := func(group, i int) uint64 { return first + uint64(group*perStream+i) }
	servers := &replicated{t: t, consumers: map[string]*placed{}, numbers: func(node, group int) []uint64 {
		numbers := slices.Repeat([]uint64{first - 1}, group%4) // of an earlier run
		for i := range perStream {
			numbers = append(numbers, number(group, i))
		}
		switch end := len(numbers) - 1; {
		case node == 2 && group == 7:
			numbers[end] = numbers[end-1]
		case node == 3 && group == 200:
			numbers[end], numbers[end-1] = numbers[end-1], numbers[end]
		}
		return numbers
	}}
	in := &inspection{access: new(access), streams: all, first: first}
	for node := 1; node <= 3; node++ {
		in.replicas = append(in.replicas, &nodeReplicas{
			addr: servers.listen(node), server: serverName(node), found: foundWrites{first: first, last: 1 << 20}, hashes: make([]replicaHash, all),
		})
	}
	if err := in.run(t.Context()); err != nil {
		t.Fatal(err)
	}
	for i, want := range []struct {
		lacks   int
		differs []int
	}{{0, nil}, {1, []int{7}}, {0, []int{200}}} {
		r, differs := in.replicas[i], []int(nil)
		for group, hash := range r.hashes {
			if hash != in.replicas[0].hashes[group] {
				differs = append(differs, group)
			}
		}
		if lacks := int(all)*perStream - r.found.numbers.Len(); lacks != want.lacks || int(r.found.twice) != want.lacks || !slices.Equal(differs, want.differs) {
			t.Errorf("node %d lacks %d writes, has %d twice and differs in groups %v; want %+v", i+1, lacks, r.found.twice, differs, want)
		}
	}
}

// BenchmarkSafetyCheck checks a run that has written to each of 1,024 streams. Use -benchtime=1x.
func BenchmarkSafetyCheck(b *testing.B) {
	p := product(b)
	p.Form = nil
	c := clustertest.New(b, p)
	for id := range clustertest.Nodes {
		c.StartNode(id + 1)
	}
	if status, _, stderr := c.Client("init-cluster", "-raft-groups", "1024"); status != 0 {
		b.Fatal(stderr)
	}
	run, path, _ := c.Begin("-mode", "open", "-rate", "3k", "-warmup", "0", "-measure", "3s", "-leader", "0").End()
	h, err := history.Open(path)
	c.Must(err)
	for b.Loop() {
		if r := safety.Check(b.Context(), c.Sys, h, run, safety.Options{}); r.Writes.Result != record.Passed {
			b.Fatal(r.Text)
		}
	}
}
