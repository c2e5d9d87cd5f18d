package option

import "raftrig/internal/text/about"

// About marks an error as one about an option's value, so that its message will say where that is set.
func About(k Key, err error) error { return about.Option(k.String(), err) }
