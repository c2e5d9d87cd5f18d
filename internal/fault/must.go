package fault

// MustParse is Parse for a script that the program has written itself, for a cluster of any size.
// It panics if the script is invalid.
func MustParse(text string) Script {
	script, err := Parse(text, AnyNode)
	if err != nil {
		panic(err)
	}
	return script
}
