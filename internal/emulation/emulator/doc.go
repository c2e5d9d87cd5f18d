// Package emulator delays packets between network namespaces and the syncs of nodes, and
// accounts for its own accuracy.
//
// It needs no device, kernel module or privilege outside a user namespace: packet sockets
// carry the frames, and seccomp notifications hold the syncs. One thread serves both and never
// spins, because it shares its cores with the cluster. Other threads measure the size of syncs.
//
// A wakeup costs more than the work that follows it, so the threads wake each other only when work is
// due; see alarm.go. BenchmarkFloor sets the CPU time beside that of a bare C loop.
//
// Measuring a sync can block on a file lock, for which no packet may wait. A node with DURABLE=memory
// has no disk, so its syncs are not delayed. docs/conditions.md describes the model and its omissions.
//
// # Timing errors
//
// A packet's delay and its error count from the kernel's timestamp. The error of a sync counts from
// when the emulator reads its notification, and omits the wakeups before and after. Package loadgen
// judges the errors in verdict_emulation.go.
//
// # Disks
//
// The nodes' files are on a tmpfs, which does not track dirty pages. Package disk finds the pages
// of a sync according to how the product wrote them:
//
//   - Appends, also to preallocated or sparse files, advance the first hole in the file.
//   - A write to a zeroed or recycled file advances the file position. If that has moved back, the
//     size is a guess. The position is ignored while a file has had only pwrite.
//   - Each call of pwrite and pwritev, as in bbolt, is intercepted.
//   - For msync, pages are compared with their last contents. In a range over 2 MiB only appends
//     are found, and the size is a guess.
//   - What syncfs writes is not found, nor are overwrites through a mapping that is synced with
//     fsync.
//
// Without DISK, no write is intercepted, and a file that is synced often is measured only every 50 ms
// while its syncs are small. That estimate serves the diagnosis, and the transfer time of large syncs.
//
// Two tests of make test-slow check the model. The first compares what fio achieves with the IOPS
// and throughput limits. The second, which requires make build, compares the synced bytes with
// those of the FUSE disk of package power, which knows its dirty pages:
//
//	go test -v ./internal/emulation/emulator -run Fio
//	go test -v ./internal/fault/power -run SyncedBytes
package emulator
