package requests

// BlockLen is how many consecutive numbers a Raft group gets at once. Each group's state then
// remembers one range per block, where interleaved numbers would cost bytes per write.
const BlockLen = 1 << 10

// Blocks numbers the writes of one sender to several groups.
type Blocks struct {
	groups []span // what is left of each group's block
	next   uint64 // the next block's first number
	skip   uint64
}

// NewBlocks returns numbers above after, which is a multiple of ChunkBits. It leaves out skip
// numbers after each chunk, for other senders.
func NewBlocks(groups int, after, skip uint64) *Blocks {
	return &Blocks{groups: make([]span, groups), next: after + BlockLen, skip: skip}
}

// Take returns the number of a group's next write.
func (b *Blocks) Take(group int) uint64 {
	left := &b.groups[group]
	if left.from == left.to {
		if b.next%ChunkBits == 0 {
			b.next += b.skip
		}
		*left = span{b.next, b.next + BlockLen}
		b.next = left.to
	}
	left.from++
	return left.from - 1
}

// Return undoes the last Take of a group.
func (b *Blocks) Return(group int) { b.groups[group].from-- }

// Last is at least as high as every number that was taken.
func (b *Blocks) Last() uint64 { return b.next - 1 }
