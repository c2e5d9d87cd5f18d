package bench

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"time"

	"github.com/cespare/xxhash/v2"
)

const (
	// A value that is written to three nodes crosses loopback three times, in batches.
	hops, batchBytes = 3, 1 << 20
	socketWindow     = 500 * time.Millisecond
	// logBytes is what a node's log keeps at least, by default.
	logBytes = 128 << 20
)

// sockets is the floor of large writes. Its one buffer stays in the processor's cache.
func sockets(size int) probe {
	return probe{name: "three copies over a bare socket", take: func(context.Context, *workspace) (sample, error) {
		batch := make([]byte, batchBytes)
		batches, err := receive(func(r io.Reader) error {
			_, err := io.ReadFull(r, batch)
			return err
		})
		return sample{value: batches * batchBytes / float64(size) / hops}, err
	}}
}

// storingSockets adds what every node has to do with a value: keep it in a log, and hash both it and
// the value that it replaces, for the digest of package kv.
func storingSockets(size int) probe {
	return probe{name: "three bare sockets whose receivers store and hash", take: func(context.Context, *workspace) (sample, error) {
		var logs [hops][]byte
		for i := range logs {
			logs[i] = bytes.Repeat([]byte{1}, logBytes) // its pages are mapped before the window
		}
		var batches [hops]float64
		var errs [hops]error
		var nodes sync.WaitGroup
		for i, log := range logs {
			at := 0
			nodes.Go(func() {
				batches[i], errs[i] = receive(func(r io.Reader) error {
					at = (at + batchBytes) % logBytes
					batch, replaced := log[at:][:batchBytes], log[(at+logBytes/2)%logBytes:][:batchBytes]
					_, err := io.ReadFull(r, batch)
					xxhash.Sum64(batch)
					xxhash.Sum64(replaced)
					return err
				})
			})
		}
		nodes.Wait()
		return sample{value: (batches[0] + batches[1] + batches[2]) * batchBytes / float64(size) / hops}, errors.Join(errs[:]...)
	}}
}

// receive returns how often per second read succeeds on a loopback connection whose other end only sends.
func receive(read func(io.Reader) error) (perSecond float64, err error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return 0, err
	}
	defer listener.Close()
	sender, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		return 0, err
	}
	defer sender.Close()
	receiver, err := listener.Accept()
	if err != nil {
		return 0, err
	}
	defer receiver.Close()
	go func() {
		batch := make([]byte, batchBytes)
		for err := error(nil); err == nil; { // until it is closed
			_, err = sender.Write(batch)
		}
	}()
	reads, began := 0.0, time.Now()
	for ; time.Since(began) < socketWindow; reads++ {
		if err := read(receiver); err != nil {
			return 0, err
		}
	}
	return reads / time.Since(began).Seconds(), nil
}
