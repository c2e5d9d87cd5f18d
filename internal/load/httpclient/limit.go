package httpclient

import (
	"context"
	"fmt"
	"net"
	"sync"

	"raftrig/internal/load/cluster"
	"raftrig/internal/load/httpapi"
	"raftrig/loadgen"
)

// dialers is below the backlog of any listener that is meant for load.
const dialers = 32

// connections checks that the leader still answers once a run's connections are open. Servers
// that limit them accept and close the rest, which a run would count as the server's failures.
func (t *tester) connections(ctx context.Context, count int) error {
	bounded, cancel := context.WithTimeout(ctx, 3*cluster.ChangeTimeout)
	defer cancel()
	open := make([]*conn, count)
	var wg sync.WaitGroup
	for first := range dialers {
		wg.Go(func() {
			for i := first; i < count; i += dialers {
				open[i], _ = connect(bounded, t.leader) // the request below meets the same error
			}
		})
	}
	wg.Wait()
	bounded, cancel = context.WithTimeout(bounded, cluster.ChangeTimeout)
	defer cancel()
	reply, err := send(bounded, t.api.Reads[t.api.Levels()[0]], &httpapi.Fill{Node: t.leader, Key: new(keyName).of(unwrittenKey)})
	for _, c := range open {
		if c != nil {
			_ = c.Conn.(*net.TCPConn).SetLinger(0) // a sweep would run out of ports in TIME_WAIT
			_ = c.Close()
		}
	}
	if err == nil && reply.Status == 429 {
		err = fmt.Errorf("HTTP %s", show(reply))
	}
	if err != nil && ctx.Err() == nil {
		return loadgen.Usagef("HTTP_CONNECTIONS: with the run's %d connections open, node %d did not serve another (%v): raise the server's limit, or set this variable at least 80 below it", count, t.leader.ID, err)
	}
	return err
}
