// Package option has the table of raftrig's commands and options, and resolves their values.
// Validation, help, the flags of raftrig's programs and docs/options.md all follow from the table.
//
// # Reading an option
//
// [Read] loads the environment and .env once per process. [Stored.For] gives a [Set], to which a program adds its command line and
// package rig the product's Makefile. [Set.Get] then decides between them: the command line
// overrides .env, which overrides the environment. Option.LineOnly and OwnWith are the exceptions. Code reads by key, as in options.On(option.QUICK), and sets
// an option of a command as in option.REPEATS.To(5). A test refuses lookups by string. What a command decides
// about a run is a typed value of package spec.
//
// raftrig passes only its command line to fleet, in the environment. fleet reads the inventory itself,
// because a private fleet replaces a part of .env.
//
// In a line such as "up sweep stop", the options of every command are checked before a node starts.
// Over ssh, the run checks what depends on the product or the cluster, such as a read level.
// A value that is itself one of raftrig's long flags requires the form --name=value.
//
// # Adding an option
//
// A plan's option is one row, which the plan reads through its study.Command:
//
//	PAIRS = Plans.number(Option{Name: "PAIRS", Default: "16", Commands: on("ab"), Help: "..."})
//
// Add its name to sharedName in env.go if the .env files of other applications may have it.
//
// A server option is a row in this package or in the product's builtin.mk. It enters a run's identity
// through the settings that the server reports.
//
// A knob of the load is declared in three places, and used in a fourth:
//
//  1. internal/option/knobs/flags.go has its flag, from which its row follows.
//  2. loadgen/config.go has its field, and copies it into the record.
//  3. record/knobs.go has that field, and a row in variations. Name it client.NAME there, and let it
//     read as zero by default, so that CSV columns and older identities stay the same. The row's scope
//     says which runs it makes incomparable, and becomes [Option.Scope].
//  4. The part of loadgen that it changes reads the field.
//
// Describe the record's field in docs/record.schema.json. Every plan then passes the knob to its runs
// and refuses to resume with another value, and every output names it. The commands that are about
// the published figures refuse it. A server option that is listed in variations is treated alike.
//
// # Where an option cannot apply
//
// The row says so, and commands ask the table instead of naming the option. [Option.Requires] is
// what a product must be capable of, which [Set.Unsupported] and [Set.RulesOut] compare with its
// catalog.Capabilities. [Option.Refusals] are the commands and the clusters that refuse it, which
// [Set.CheckRefusals] checks before anything starts. Neither applies to an option at its default.
//
// go test ./internal/option -update then rewrites docs/options.md. Rows are listed as Go initializes
// them, so declare what a row refers to above it, or in a file whose name sorts earlier.
//
// TestEveryKnobIsRecorded fails for a knob that records lack. TestRepeatKeepsEverySetting fails until a common
// option has sample values that survive the trip from a record to a command and back.
package option
