// Package owned decides what raftrig may replace or remove: only what it has created. A name alone
// is no evidence of that, because raftrig works in the user's own folders.
//
//   - A file is recognized by its content, as a [Kind]. This includes the files of earlier releases.
//   - A run folder is recognized by the state that a start leaves in it; see [CheckRun].
//   - A data folder, whose content is the server's, has a mark beside it; see [ClaimData].
//   - A file on a fleet's host is listed with its sum when it is pushed; see [ClaimPushed].
//   - A program in bin/ is recognized by scripts/built.sh, because make asks before any is built.
//
// A name that was created exclusively, or that has a run's time or a random part, needs no check.
// removals.txt has the reason for each source file that removes or renames files.
package owned
