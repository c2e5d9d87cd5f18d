package aeron

// LogBytes is the size of a request in the archive, where frames are aligned to 32 bytes.
func (*system) LogBytes(size int) int { return (frameHeaderLen + messageHeaderLen + size + 31) &^ 31 }

// primingBytes pass the end of the tuned profile's first archive segment, and of several terms of
// the log and of a session.
const primingBytes = 65 << 20

// PrimingRequests implements loadgen.Capabilities.PrimingRequests.
func (s *system) PrimingRequests(size int) int64 { return primingBytes / int64(s.LogBytes(size)) }
