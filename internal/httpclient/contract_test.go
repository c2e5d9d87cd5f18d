package httpclient

import (
	"testing"

	"raftrig/internal/dev/contracttest"
)

func TestDeclaresItsCapabilities(t *testing.T) {
	contracttest.System(t, new(System).declare(), "AnyThread SelfTest FailedWriteRead Transcribe ProbeMembers")
}
