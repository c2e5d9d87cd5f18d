package serve

// Ring is a queue that allocates only to grow. Its items are numbered, Head the
// first one and Tail the next one. The zero value is empty.
type Ring[T any] struct {
	Head, Tail uint64
	items      []T // their number is a power of two
}

// At is item n, from Head to Tail-1.
func (r *Ring[T]) At(n uint64) *T { return &r.items[n&uint64(len(r.items)-1)] }

// Empty says that there is none.
func (r *Ring[T]) Empty() bool { return r.Head == r.Tail }

// Push appends an item.
func (r *Ring[T]) Push(item T) {
	if r.Tail-r.Head == uint64(len(r.items)) {
		larger := Ring[T]{items: make([]T, max(8, 2*len(r.items)))}
		for n := r.Head; n < r.Tail; n++ {
			*larger.At(n) = *r.At(n)
		}
		r.items = larger.items
	}
	r.Tail++
	*r.At(r.Tail - 1) = item
}

// Pop removes the first item. There has to be one.
func (r *Ring[T]) Pop() T {
	var none T
	item := *r.At(r.Head)
	*r.At(r.Head) = none // what it refers to may go
	r.Head++
	return item
}
