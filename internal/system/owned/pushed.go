package owned

// ClaimPushed returns a shell command for REMOTE_DIR that adds a file to the list of pushed ones, and
// fails if the file exists without being listed. Earlier releases kept no list, so it begins with
// the files beside their bin/fleet. quoted is the file's relative path as a word of the shell.
func ClaimPushed(quoted string) string {
	return `( f=` + quoted + `; list=.raftrig-pushed; ` +
		`if [ ! -e $list ] && grep -qsaF raftrig/fleet bin/fleet; then ` +
		`find . -path ./run -prune -o -path ./results -prune -o -type f -print | cut -c 3- >$list.$$; ln $list.$$ $list 2>/dev/null; rm $list.$$; fi; ` +
		`if [ ! -e "$f" ]; then printf '%s\n' "$f" >>$list; elif ! grep -qsxF -- "$f" $list; then ` +
		`echo "the host has a file of that name that raftrig did not put there: move it away, or set another REMOTE_DIR" >&2; exit 1; fi )`
}
