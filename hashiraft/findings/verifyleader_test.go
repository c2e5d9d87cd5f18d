package findings

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// VerifyLeader accepts a reply to a message that was sent before the call.
func TestVerifyLeaderCountsEarlierReplies(t *testing.T) {
	check := func(confirm func(*raft.Raft) raft.Future) (err error) {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t)
			c.holdReplies.Store(true)
			time.Sleep(3 * raft.DefaultConfig().CommitTimeout) // a sends an append meanwhile
			c.depose(t, "a")
			future := confirm(c.nodes["a"].Raft)
			synctest.Wait()
			c.release()
			err = future.Error()
		})
		return err
	}
	if err := check((*raft.Raft).VerifyLeader); err != nil {
		t.Errorf("the bug has been fixed: VerifyLeader of a deposed leader returned %v", err)
	}
	if check(func(r *raft.Raft) raft.Future { return r.Barrier(0) }) == nil {
		t.Error("control: Barrier of a deposed leader succeeded")
	}
}

// VerifyLeader counts a non-voter's reply toward the quorum. No message is delayed.
func TestVerifyLeaderCountsNonVoters(t *testing.T) {
	check := func(minority ...raft.ServerAddress) (err error) {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t)
			must(t, c.nodes["a"].AddNonvoter("d", "d", 0, 0).Error())
			time.Sleep(time.Second)
			c.depose(t, minority...)
			err = c.nodes["a"].VerifyLeader().Error()
		})
		return err
	}
	if err := check("a", "d"); err != nil {
		t.Errorf("the bug has been fixed: VerifyLeader of a deposed leader returned %v", err)
	}
	if check("a") == nil {
		t.Error("control: VerifyLeader succeeded without the non-voter")
	}
}

// depose transfers the leadership to b, with a partition that begins just after a's TimeoutNow
// message, and writes "new" through b. A read that a confirms from then on is stale.
func (c *cluster) depose(t *testing.T, minority ...raft.ServerAddress) {
	a, b := c.nodes["a"], c.nodes["b"]
	synctest.Wait()
	for _, name := range minority {
		c.nodes[name].inMinority.Store(true)
	}
	a.LeadershipTransferToServer("b", "b")
	synctest.Wait()
	must(t, b.Apply([]byte("new"), 0).Error())
	if a.state.value.Load() != "old" || b.state.value.Load() != "new" {
		t.Fatalf("a has %q and b has %q, want old and new", a.state.value.Load(), b.state.value.Load())
	}
}
