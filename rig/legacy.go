package rig

// describeDerived prints what rig-describe does, with the rules applied. A program of release
// 1ecc5123 or older has no rules, so the Makefile asks the current raftrig on its behalf.
func (c *call) describeDerived() error {
	c.printf("\x00")
	for field, words := range c.fields {
		for _, word := range words {
			c.printf("%s\x00%s\x00", field, word)
		}
	}
	return nil
}
