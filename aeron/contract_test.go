package aeron

import (
	"testing"

	"raftrig/internal/dev/contracttest"
)

func TestDeclaresItsCapabilities(t *testing.T) {
	contracttest.System(t, contracttest.Open(t, Product()), "AnyThread PrimingRequests Inspector LogGrower")
}
