package rig

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"raftrig/internal/fleet/control"
	"raftrig/internal/host/hostlock"
	"raftrig/internal/host/wire"
	"raftrig/internal/option"
	"raftrig/rig/internal/describe"
)

// reservation is the exclusive right to run a temporary cluster of a product. The kernel releases
// it when its command and that command's lease have both ended.
type reservation struct {
	// file is the locked temporaryFile. Only the command has it.
	file *os.File
	// addresses excludes commands in other working directories that use the same nodes. It is
	// a socket with an abstract name, whose scope is that of an address: the network namespace.
	// The lease inherits it.
	addresses *os.File
	cluster   temporaryCluster
}

// temporaryFile in the run folder has a temporaryCluster as JSON, from its start until its lease
// has cleaned up. Otherwise it is empty.
const temporaryFile = "temporary"

// temporaryCluster identifies a temporary cluster, so that another command can remove it.
type temporaryCluster struct {
	Folders []string `json:"folders"`
	// Nodes are its first processes, once all have started.
	Nodes []string `json:"nodes"`
	// Owner names the command that has started it.
	Owner hostlock.Holder `json:"holder,omitzero"`
}

func processName(n wire.Status) string { return fmt.Sprintf("%s %d", n.Host, n.PID) }

// has reports whether a node's process is known to belong to the cluster. One that a fault has
// restarted is recognized by the random suffix of its folder.
func (t temporaryCluster) has(n wire.Status) bool {
	return slices.Contains(t.Nodes, processName(n)) ||
		len(t.Folders) > 0 && strings.Contains(strings.Join(n.Argv, " ")+n.Data, filepath.Ext(t.Folders[0]))
}

// recordFolders records that a cluster is about to start in these folders.
func (r *reservation) recordFolders(folders []string) error {
	r.cluster = temporaryCluster{Folders: folders, Owner: hostlock.Self("")}
	return r.save()
}

// recordNodes records the processes of the cluster that has started.
func (r *reservation) recordNodes(nodes []wire.Status) error {
	for _, n := range nodes {
		r.cluster.Nodes = append(r.cluster.Nodes, processName(n))
	}
	return r.save()
}

func (r *reservation) save() error {
	text, _ := json.Marshal(r.cluster) // strings cannot fail
	_, err := r.file.WriteAt(text, 0)
	return cmp.Or(err, r.file.Truncate(int64(len(text))))
}

// tryLock takes the file's lock, and then the addresses. It keeps the first if the second is taken.
func (r *reservation) tryLock() (hasFile, hasAddresses bool) {
	if syscall.Flock(int(r.file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == syscall.EWOULDBLOCK {
		return false, false
	}
	return true, syscall.Bind(int(r.addresses.Fd()), &syscall.SockaddrUnix{Name: r.addresses.Name()}) != syscall.EADDRINUSE
}

// release accepts nil.
func (r *reservation) release() {
	if r != nil {
		r.addresses.Close()
		r.file.Close()
	}
}

// reserver lets one command at a time run a temporary cluster of a product, and removes the cluster
// of a command that was killed.
type reserver struct {
	product identity
	desc    *describe.Description
	options option.Set
	hosts   hosts
	// previous reaches the hosts of the cluster that was started last, whatever size the options ask for.
	previous func() (pusher, error)
}

const (
	// leaseExpiry is enough for the lease of a killed command to stop its nodes.
	leaseExpiry = 30 * time.Second
	// reservePoll is the time between two attempts to reserve.
	reservePoll = 250 * time.Millisecond
)

func (r reserver) file() string { return r.product.runFolder().path(temporaryFile) }

// reserve waits for another command's reservation to end.
func (r reserver) reserve(ctx context.Context, s Streams) (*reservation, error) {
	return r.acquire(ctx, s, true)
}

// tryReserve returns nil if another command has the reservation.
func (r reserver) tryReserve(ctx context.Context, s Streams) (*reservation, error) {
	return r.acquire(ctx, s, false)
}

// acquire also removes what the previous holder has left. It always waits for the lease of a killed command.
func (r reserver) acquire(ctx context.Context, s Streams, waitForOthers bool) (*reservation, error) {
	held, err := r.open()
	if err != nil {
		return nil, err
	}
	began, limit := time.Now(), option.LockLimit(r.options)
	for attempt := 0; ; attempt++ {
		hasFile, hasAddresses := held.tryLock()
		if hasAddresses {
			break
		}
		// The holder of the file has ended, but its lease has the addresses while it stops the nodes.
		leaseIsEnding := hasFile && r.hasRecord() && time.Since(began) < leaseExpiry
		if !waitForOthers && !leaseIsEnding || ctx.Err() != nil {
			held.release()
			return nil, ctx.Err()
		}
		other := "another run's temporary cluster"
		if !hasFile {
			other += r.owner().String()
		} else if !leaseIsEnding {
			other += " (of another working directory)"
		}
		if limit.Set && time.Since(began) >= limit.Longest {
			held.release()
			return nil, limit.Exceeded(other)
		}
		if attempt == 0 {
			s.announceWait(r.options, "waiting for "+other+" to stop")
		}
		time.Sleep(reservePoll)
	}
	if err := r.removeAborted(ctx, s, held); err != nil {
		held.release()
		return nil, err
	}
	return held, nil
}

// open returns a reservation that holds no lock yet.
func (r reserver) open() (*reservation, error) {
	if err := r.product.runFolder().checkOwned(hooksOf(r.desc)); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(filepath.Dir(r.file()), 0o755); err != nil {
		return nil, err
	}
	file, err := os.OpenFile(r.file(), os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	socket, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		file.Close()
		return nil, os.NewSyscallError("socket", err)
	}
	return &reservation{file: file, addresses: os.NewFile(uintptr(socket), r.socketName())}, nil
}

// socketName is the same for all commands whose first node has the same product and address.
func (r reserver) socketName() string {
	where := r.product.workspace.Root
	if addresses, err := r.hosts.of("").silent().Hosts(false); err == nil { // the command itself reports a bad inventory
		where = addresses[0]
	}
	return fmt.Sprintf("@raftrig-%x", sha256.Sum256([]byte(r.product.name+" "+where)))
}

// lease ties the cluster on some hosts to this process. They remove the folders at its end.
func (r reserver) lease(ctx context.Context, h hosts, held *reservation, folders []string) (*lease, error) {
	return h.takeLease(ctx, control.LeaseRequest{
		Sidecar:   r.desc.Sidecar.Name,
		AfterStop: r.desc.Server.AfterStop,
		Remove:    folders,
		Marker:    r.product.runFolder().path(frontendFile),
		Pending:   r.file(),
	}, held.addresses)
}

// hasRecord reports whether a temporary cluster was started and has not been cleaned up.
func (r reserver) hasRecord() bool {
	info, err := os.Stat(r.file())
	return err == nil && info.Size() > 0
}

// checkVacant fails if a node has a process.
func (r reserver) checkVacant(ctx context.Context) error {
	if existingCluster(r.options) {
		return nil
	}
	if live := r.hosts.liveNodes(ctx); len(live) > 0 {
		return r.runningError(live[0].Node)
	}
	return nil
}

func (r reserver) runningError(node int) error {
	return RunningError{Product: r.product.name, Node: node, argument: r.product.argument(), owner: r.owner()}
}

// owner returns the running command that has a temporary cluster, if there is one.
func (r reserver) owner() hostlock.Holders {
	file, err := os.Open(r.file())
	if err != nil {
		return nil
	}
	defer file.Close()
	var cluster temporaryCluster
	if json.NewDecoder(file).Decode(&cluster) != nil || cluster.Owner.PID == "" || syscall.Flock(int(file.Fd()), syscall.LOCK_SH|syscall.LOCK_NB) != syscall.EWOULDBLOCK {
		return nil
	}
	return hostlock.Holders{cluster.Owner}
}

// removeAbandoned removes a temporary cluster whose command and lease have both ended, as they
// do with their container. It leaves one that is in use.
func (r reserver) removeAbandoned(ctx context.Context, s Streams) {
	if !r.options.Has(freshSuffix) && !existingCluster(r.options) && r.hasRecord() {
		held, _ := r.tryReserve(ctx, s) // the caller meets the same failure, and reports it
		held.release()
	}
}

// removeAborted does the work of a lease that could not finish, by taking a new one and ending it.
func (r reserver) removeAborted(ctx context.Context, s Streams, held *reservation) error {
	text, _ := os.ReadFile(r.file()) // clean may have removed it
	if len(text) == 0 {
		return nil
	}
	var aborted temporaryCluster
	_ = json.Unmarshal(text, &aborted) // older releases list no folders or nodes
	previous, err := r.previous()
	if err != nil {
		return err
	}
	// Another checkout may have started these since, or .env may now name other hosts.
	if live := previous.hosts.liveNodes(ctx); len(live) > 0 && !slices.ContainsFunc(live, aborted.has) {
		return nil
	}
	s.announcef(r.options, "removing the temporary %s cluster of an aborted run", r.product.name)
	if err := previous.pushAgent(ctx, s); err != nil {
		return err
	}
	cleaning, err := r.lease(ctx, previous.hosts, held, aborted.Folders)
	if err != nil {
		return err
	}
	cleaning.end()
	if r.hasRecord() {
		return LeftError{r.product.name, cleaning.lost()}
	}
	return nil
}
