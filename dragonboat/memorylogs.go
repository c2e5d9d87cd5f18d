package dragonboat

import (
	"errors"

	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/raftio"
	"github.com/lni/dragonboat/v4/raftpb"
)

// memoryLogs is the log store of DURABLE=memory for several groups, and its own config.LogDBFactory.
// Its methods implement raftio.ILogDB by passing each call to the shard's memoryLog.
type memoryLogs []memoryLog

func (l memoryLogs) of(shard uint64) *memoryLog { return &l[shard-firstShard] }

func (l memoryLogs) Create(config.NodeHostConfig, config.LogDBCallback, []string, []string) (raftio.ILogDB, error) {
	return l, nil
}

func (l memoryLogs) Name() string         { return l[0].Name() }
func (l memoryLogs) BinaryFormat() uint32 { return l[0].BinaryFormat() }
func (memoryLogs) Close() error           { return nil }

func (l memoryLogs) ListNodeInfo() (all []raftio.NodeInfo, _ error) {
	for i := range l {
		replicas, _ := l[i].ListNodeInfo() // it cannot fail
		all = append(all, replicas...)
	}
	return all, nil
}

func (l memoryLogs) SaveBootstrapInfo(shard, replica uint64, bootstrap raftpb.Bootstrap) error {
	return l.of(shard).SaveBootstrapInfo(shard, replica, bootstrap)
}

func (l memoryLogs) GetBootstrapInfo(shard, replica uint64) (raftpb.Bootstrap, error) {
	return l.of(shard).GetBootstrapInfo(shard, replica)
}

func (l memoryLogs) SaveRaftState(updates []raftpb.Update, worker uint64) (err error) {
	for i := range updates {
		err = errors.Join(err, l.of(updates[i].ShardID).SaveRaftState(updates[i:i+1], worker))
	}
	return err
}

func (l memoryLogs) SaveSnapshots(updates []raftpb.Update) (err error) {
	for i := range updates {
		err = errors.Join(err, l.of(updates[i].ShardID).SaveSnapshots(updates[i:i+1]))
	}
	return err
}

func (l memoryLogs) GetSnapshot(shard, replica uint64) (raftpb.Snapshot, error) {
	return l.of(shard).GetSnapshot(shard, replica)
}

func (l memoryLogs) IterateEntries(entries []raftpb.Entry, size, shard, replica, low, high, maxSize uint64) ([]raftpb.Entry, uint64, error) {
	return l.of(shard).IterateEntries(entries, size, shard, replica, low, high, maxSize)
}

func (l memoryLogs) ReadRaftState(shard, replica, snapshotIndex uint64) (raftio.RaftState, error) {
	return l.of(shard).ReadRaftState(shard, replica, snapshotIndex)
}

func (l memoryLogs) RemoveEntriesTo(shard, replica, index uint64) error {
	return l.of(shard).RemoveEntriesTo(shard, replica, index)
}

func (l memoryLogs) CompactEntriesTo(shard, replica, index uint64) (<-chan struct{}, error) {
	return l.of(shard).CompactEntriesTo(shard, replica, index)
}

func (memoryLogs) RemoveNodeData(_, _ uint64) error             { return errors.ErrUnsupported }
func (memoryLogs) ImportSnapshot(raftpb.Snapshot, uint64) error { return errors.ErrUnsupported }
