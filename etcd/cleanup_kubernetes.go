package etcd

import (
	"context"
	"errors"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// objectTombstones is how many times tombstoneCost the deletion of one of the longer keys under
// kubePrefix takes.
const objectTombstones = 2

var kubeEnd = clientv3.GetPrefixRangeEnd(kubePrefix)

// deleteObjects deletes everything under kubePrefix, and then revokes raftrig's leases.
func (d *deleter) deleteObjects(client *clientv3.Client) error {
	leases := map[clientv3.LeaseID]bool{}
	for from := kubePrefix; from != ""; {
		var err error
		if from, err = d.deletePage(client, from, leases); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(client.Ctx(), cleanupStep)
	defer cancel()
	switch all, err := client.Leases(ctx); {
	case err == nil:
		for _, lease := range all.Leases {
			leases[lease.ID] = true
		}
	case !errors.Is(err, rpctypes.ErrPermissionDenied): // then those without keys are left to expire
		return err
	}
	for id := range leases {
		if id>>32 != leaseMark {
			continue
		}
		if err := d.revokeUnused(client, id); err != nil {
			return err
		}
	}
	return nil
}

// deletePage deletes one batch and notes its leases. next is empty when no key was left.
func (d *deleter) deletePage(client *clientv3.Client, from string, leases map[clientv3.LeaseID]bool) (next string, err error) {
	ctx, cancel := context.WithTimeout(client.Ctx(), cleanupStep)
	defer cancel()
	// A listing of keys only need not have their leases.
	page, err := client.Get(ctx, from, clientv3.WithRange(kubeEnd), clientv3.WithLimit(cleanupBatch))
	if err != nil || len(page.Kvs) == 0 {
		return "", err
	}
	n := min(uint64(len(page.Kvs)), (max(d.allowed, d.deleted)-d.deleted)/objectTombstones)
	if d.refused = n == 0; d.refused {
		return "", errTombstones
	}
	for _, kv := range page.Kvs[:n] {
		leases[clientv3.LeaseID(kv.Lease)] = true
	}
	next = string(page.Kvs[n-1].Key) + "\x00"
	deleted, err := client.Delete(ctx, from, clientv3.WithRange(next))
	if err != nil {
		return "", err
	}
	d.deleted += uint64(deleted.Deleted)
	d.allowed -= n * (objectTombstones - 1)
	return next, nil
}

// revokeUnused revokes a lease unless it still has keys, which are then another client's.
func (d *deleter) revokeUnused(client *clientv3.Client, id clientv3.LeaseID) error {
	ctx, cancel := context.WithTimeout(client.Ctx(), cleanupStep)
	defer cancel()
	lease, err := client.TimeToLive(ctx, id, clientv3.WithAttachedKeys())
	if errors.Is(err, rpctypes.ErrPermissionDenied) || err == nil && len(lease.Keys) > 0 {
		return nil
	}
	if err == nil {
		err = revoke(client, id)
	}
	if err == nil {
		d.revoked++
	}
	return err
}
