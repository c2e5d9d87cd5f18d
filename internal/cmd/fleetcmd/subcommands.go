package fleetcmd

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftrig/internal/fleet/control"
)

// action carries out a command line that has been parsed.
type action func(context.Context) error

// subcommands parse their arguments into the target and a request of package control.
var subcommands = map[string]func(*control.Target, []string) (action, error){
	"start":  parseStart,
	"stop":   parseStop,
	"client": parseClient,
	"exec":   parseExec,
	"push":   parsePush,
	"alone":  parseAlone,
	"hosts":  parseHosts,
	"faults": parseFaults,
}

const subcommandList = "start, stop, client, exec, push, alone, hosts or host"

func parse(target *control.Target, args []string) (action, error) {
	switch {
	case len(args) == 0:
		return nil, control.Usagef("missing command: expected %s", subcommandList)
	case slices.Contains([]string{"help", "-h", "-help", "--help"}, args[0]):
		return nil, flag.ErrHelp
	case subcommands[args[0]] == nil:
		return nil, control.Usagef("unknown command %q: expected %s", args[0], subcommandList)
	}
	return subcommands[args[0]](target, args[1:])
}

func needCommand(subcommand string, rest []string) error {
	if len(rest) == 0 {
		return control.Usagef("%s: no command: fleet %[1]s [flags] -- COMMAND", subcommand)
	}
	return nil
}

func needNoArgument(subcommand string, rest []string) error {
	if len(rest) > 0 {
		return control.Usagef("%s: unexpected argument %q", subcommand, rest[0])
	}
	return nil
}

func needProduct(subcommand string, target *control.Target) error {
	if target.Product == "" && target.RunDir == "" {
		return control.Usagef("%s: -product NAME is missing", subcommand)
	}
	return nil
}

// timeoutFlag defines -timeout. It refuses 0, which a request would take for its default.
func timeoutFlag(timeout *time.Duration) func(*flag.FlagSet) {
	return func(flags *flag.FlagSet) {
		flags.Func("timeout", "", func(text string) (err error) {
			*timeout, err = time.ParseDuration(text)
			if err == nil && *timeout <= 0 {
				return errors.New("a time must be more than 0")
			}
			return err
		})
	}
}

func parseStart(target *control.Target, args []string) (action, error) {
	var request control.StartRequest
	rest, err := request.ParseFlags(target, args)
	request.Command = rest
	if i := slices.Index(rest, "--"); i >= 0 {
		request.Command, request.Ready = rest[:i], rest[i+1:]
	}
	start := func(ctx context.Context) error { return target.Start(ctx, request) }
	return start, cmp.Or(err, needCommand("start", rest), needProduct("start", target))
}

func parseStop(target *control.Target, args []string) (action, error) {
	var request control.StopRequest
	rest, err := target.ParseFlags("stop", args, timeoutFlag(&request.Grace))
	stop := func(ctx context.Context) error { return target.Stop(ctx, request) }
	return stop, cmp.Or(err, needNoArgument("stop", rest), needProduct("stop", target))
}

func parseClient(target *control.Target, args []string) (_ action, err error) {
	var request control.ClientRequest
	request.Command, err = target.ParseFlags("client", args, func(flags *flag.FlagSet) {
		flags.BoolVar(&request.Leased, "leased", false, "")
		flags.Func("pull", "", func(path string) error {
			if path == "" {
				return errors.New("expected a path")
			}
			request.Pull = append(request.Pull, path)
			return nil
		})
	})
	client := func(ctx context.Context) error { return runClient(ctx, *target, request) }
	return client, cmp.Or(err, needCommand("client", request.Command))
}

func parseExec(target *control.Target, args []string) (_ action, err error) {
	var request control.ExecRequest
	request.Command, err = target.ParseFlags("exec", args, timeoutFlag(&request.Timeout))
	exec := func(ctx context.Context) error { return target.Exec(ctx, request) }
	return exec, cmp.Or(err, needCommand("exec", request.Command))
}

// parsePush also accepts flags between the files.
func parsePush(target *control.Target, args []string) (action, error) {
	var files []string
	for len(args) > 0 {
		rest, err := target.ParseFlags("push", args, nil)
		if err != nil {
			return nil, err
		}
		if len(rest) == 0 {
			break
		}
		files, args = append(files, rest[0]), rest[1:]
	}
	if files == nil {
		return nil, control.Usagef("push: no file")
	}
	return func(ctx context.Context) error { return target.Push(ctx, files...) }, nil
}

func parseAlone(target *control.Target, args []string) (_ action, err error) {
	var request control.AloneRequest
	request.Command, err = target.ParseFlags("alone", args, request.DefineFlags)
	alone := func(ctx context.Context) error { return withStatus(target.Alone(ctx, request)) }
	return alone, cmp.Or(err, needCommand("alone", request.Command))
}

func parseHosts(target *control.Target, args []string) (action, error) {
	private := false
	rest, err := target.ParseFlags("hosts", args, func(flags *flag.FlagSet) { flags.BoolVar(&private, "private", false, "") })
	hosts := func(context.Context) error {
		addresses, err := target.Hosts(private)
		if err == nil {
			_, err = fmt.Fprintln(target.Stdout, strings.Join(addresses, ","))
		}
		return err
	}
	return hosts, cmp.Or(err, needNoArgument("hosts", rest))
}

// parseFaults reads the command line with which a local client asks for faults.
func parseFaults(target *control.Target, args []string) (action, error) {
	client, err := target.ParseFlags("faults", args, nil)
	faults := func(ctx context.Context) error { return serveFaults(ctx, *target, client) }
	return faults, cmp.Or(err, needCommand("faults", client), needProduct("faults", target))
}
