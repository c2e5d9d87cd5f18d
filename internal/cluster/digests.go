package cluster

import (
	"context"

	"raftrig/loadgen"
)

type withoutDigestsKey struct{}

// WithoutDigests marks ctx as that of a status request during another run's measurement. Unlike a
// poll, it needs all of the nodes' settings.
func WithoutDigests(ctx context.Context) context.Context {
	return context.WithValue(ctx, withoutDigestsKey{}, true)
}

// WantsDigests reports whether a status request may have the nodes compute their digests.
func WantsDigests(ctx context.Context) bool {
	return !loadgen.IsPolling(ctx) && ctx.Value(withoutDigestsKey{}) == nil
}
