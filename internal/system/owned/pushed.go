package owned

// ClaimPushed returns a shell command for REMOTE_DIR that prepares for replacing a file by one with
// this SHA-256. quoted is the file's relative path as a word of the shell.
//
// A file is raftrig's if .raftrig-pushed has its sum and name. The command fails for any other, unless
// the list has its name alone: then it is kept as NAME.1, as by [SetAside]. Earlier releases listed
// only names or nothing, so a missing list begins with the files beside their bin/fleet.
func ClaimPushed(quoted, sum string) string {
	return `( f=` + quoted + `; list=.raftrig-pushed; ` +
		`if [ ! -e $list ] && grep -qsaF raftrig/fleet bin/fleet; then ` +
		`find . -path ./run -prune -o -path ./results -prune -o -type f -print | cut -c 3- >$list.$$; ln $list.$$ $list 2>/dev/null; rm $list.$$; fi; ` +
		`if [ -e "$f" ] || [ -L "$f" ]; then old="$(sha256sum <"$f" | cut -c 1-64) $f"; ` +
		`if [ ! -L "$f" ] && grep -qsxF -- "$old" $list; then :; ` +
		`elif grep -qsxF -- "$f" $list; then n=1; ` +
		`until ln -T -- "$f" "$f.$n" 2>/dev/null; do ls -d -- "$f.$n" >/dev/null || exit; n=$((n + 1)); done; ` +
		`else echo "the host has a file of that name that raftrig did not put there: move it away, or set another REMOTE_DIR" >&2; exit 1; fi; fi; ` +
		`printf '%s\n' "` + sum + ` $f" "$f" >>$list )`
}
