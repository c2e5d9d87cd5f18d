package owned

// The data folders are on the nodes' hosts, so these functions return commands for fleet exec. They
// use the shell, because clean must also work where bin/fleet is that of an earlier release.
// The mark, FOLDER.raftrig, is outside the folder, because servers refuse unknown files in it.

// vacant tests that the folder $d is missing or empty.
const vacant = `[ ! -L "$d" ] && ( [ ! -e "$d" ] || [ -z "$(ls -A -- "$d" 2>&1)" ] )`

func forEach(script string, folders ...string) []string {
	return append([]string{"sh", "-c", "for d; do " + script + "; done", "sh"}, folders...)
}

// ClaimData returns the command that marks a data folder as raftrig's, unless it already has files.
// The mark and its parents are synced, because a server syncs only the folders that it creates.
// A folder that cannot be created is left for the server to report.
func ClaimData(folder string) []string {
	return forEach(`if [ ! -e "$d.raftrig" ] && `+vacant+`; then p=$(dirname -- "$d"); `+
		`(mkdir -p -- "$p" && : >"$d.raftrig" && sync -- "$d.raftrig" "$p" "$p/.." "$p/../..") 2>/dev/null || :; fi`, folder)
}

// RemoveData returns the command that removes the marked folders, and names the others.
func RemoveData(folders ...string) []string {
	return forEach(`if [ -e "$d.raftrig" ]; then rm -rf -- "$d" && rm -f -- "$d.raftrig" || exit; elif `+vacant+`; then :; `+
		`else printf '%s stays, because it had files before raftrig used it\n' "$d" >&2; fi`, folders...)
}

// WipeData returns the command that removes a folder for a new node, and fails if it is not raftrig's.
func WipeData(folder string) []string {
	return forEach(`if [ -e "$d.raftrig" ]; then rm -rf -- "$d"; else `+vacant+`; fi`, folder)
}
