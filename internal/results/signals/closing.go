package signals

import "context"

type closingKey struct{}

// Closing marks ctx as that of a window's last reading, in which a source must not skip what it
// reads only occasionally.
func Closing(ctx context.Context) context.Context { return context.WithValue(ctx, closingKey{}, true) }

// IsClosing reports whether ctx comes from [Closing].
func IsClosing(ctx context.Context) bool { return ctx.Value(closingKey{}) != nil }
