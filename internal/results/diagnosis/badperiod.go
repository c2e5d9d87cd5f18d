package diagnosis

// badPeriod returns the part of the window in which requests were slow or failed, and false if none were.
func (v *view) badPeriod() (period, bool) {
	window := period{0, v.window}
	switch longest := longestOf(v.spells); {
	case v.aborted || v.unserved > 0:
		return window, true
	case v.slow():
		return v.focus, true
	case longest.excess > excessOf(v.spells)/2:
		return longest.period, true
	}
	return window, len(v.spells) > 0 || v.tailHigh() || v.sloMissed != ""
}
