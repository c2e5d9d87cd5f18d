package makefile

import "strings"

// Assignments returns the right-hand sides of each variable as they are written, joined by spaces.
func (f File) Assignments() map[string]string {
	assigned := map[string]string{}
	for _, l := range f.lines {
		if l.assigns() {
			assigned[l.name] = strings.TrimSpace(assigned[l.name] + " " + l.value)
		}
	}
	return assigned
}
