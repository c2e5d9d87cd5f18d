package findings

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// A transfer that times out leaves its request in the target's triggerDeferErrorCh, which holds
// one. The next leadershipTransfer blocks in its send, without watching stopCh. If the replicator
// then exits, nothing ever clears leadershipTransferInProgress. This is hashicorp/raft#696.
func TestTransferStaysInProgress(t *testing.T) {
	if err := writeAfterTransfers(t, 1); err != nil {
		t.Errorf("control: after one failed transfer, a write returned %v", err)
	}
	if err := writeAfterTransfers(t, 2); !errors.Is(err, raft.ErrLeadershipTransferInProgress) {
		t.Errorf("the bug has been fixed: after two failed transfers, a write returned %v", err)
	}
}

// writeAfterTransfers lets a fail some transfers, lose the leadership and regain it. It returns the
// result of a write a minute later.
func writeAfterTransfers(t *testing.T, transfers int) (err error) {
	defer func() { // the blocked send outlives Shutdown, and synctest panics about that
		if p := recover(); p != nil && !strings.Contains(fmt.Sprint(p), "blocked goroutines remain") {
			panic(p)
		}
	}()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		a := c.nodes["a"]
		c.nodes["b"].inMinority.Store(true)
		must(t, a.Apply([]byte("b lacks this"), 0).Error())
		time.Sleep(13 * time.Second) // b's replicator is now in a backoff that lasts beyond 20 s
		for range transfers {
			if a.LeadershipTransferToServer("b", "b").Error() == nil {
				t.Fatal("a transfer to an unreachable node succeeded")
			}
			synctest.Wait()
		}

		c.nodes["c"].inMinority.Store(true)
		<-a.LeaderCh() // a has lost its quorum
		c.nodes["b"].inMinority.Store(false)
		c.nodes["c"].inMinority.Store(false)
		for time.Sleep(time.Minute); a.State() != raft.Leader; time.Sleep(time.Minute) {
			if leader, _ := a.LeaderWithID(); leader != "" {
				c.nodes[leader].LeadershipTransferToServer("a", "a")
			}
		}
		err = a.Apply([]byte("new"), 0).Error()
	})
	return err
}
