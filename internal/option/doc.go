// Package option is the table of raftrig's commands and options. Validation,
// help and docs/options.md are all derived from it.
//
// In a line such as "up sweep stop", the options of every command are checked before a node starts.
// Over ssh, the run checks what depends on the product or the cluster, such as a read level. Under
// make, an option without effect is a warning, but builds, runs and EC2 commands refuse unknown names.
// A NAME that equals the host's name is not read from the environment, because WSL exports it.
// A value that is itself one of raftrig's long flags requires the form --name=value.
//
// # Adding an option
//
// A server option is a row in this package or in the product's builtin.mk. It enters a run's identity
// through the settings that the server reports.
//
// A client knob is in loadgen.Config, internal/load/knobs/flags.go and record.Knobs, and has a row in
// record/settings.go. Name it client.NAME there and give its default no value, so that CSV columns and
// older identities stay the same.
//
// The report needs no edit. TestRepeatKeepsEverySetting fails until a common option has sample values
// that survive the trip from a record to a command and back.
package option
