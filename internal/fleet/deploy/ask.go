package deploy

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"strings"

	"raftrig/internal/render/terminal"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/about"
)

// interactive reports whether a person sees a question and can answer it.
func (r *Rig) interactive() bool {
	in, ok := r.Stdin.(*os.File)
	return ok && terminal.Is(in) && terminal.Is(r.Stdout)
}

// ask returns one line. It reads no further, because the next question may need the rest.
func (r *Rig) ask(ctx context.Context, question string) (string, error) {
	fmt.Fprint(r.Stdout, question)
	answered := make(chan string, 1)
	go func() {
		var line []byte
		for b := make([]byte, 1); len(line) < 1<<10; line = append(line, b[0]) {
			if _, err := io.ReadFull(r.Stdin, b); err != nil || b[0] == '\n' {
				break
			}
		}
		answered <- strings.TrimSpace(string(line))
	}()
	select {
	case <-ctx.Done():
		return "", errors.New("interrupted")
	case answer := <-answered:
		return answer, nil
	}
}

// lossQuestion follows the summary of a plan that has losses.
const lossQuestion = "these hosts' processes and data will be lost. Continue?"

// agree asks, and gives an error unless the answer is yes.
func (r *Rig) agree(ctx context.Context, question string) error {
	if r.Yes {
		return nil
	}
	answer, err := r.ask(ctx, question+" yes or no: ")
	if err == nil && answer != "yes" {
		err = errors.New("the answer was not yes (YES=1 skips the question)")
	}
	return err
}

const findAddress = "curl https://checkip.amazonaws.com prints it"

// requireCIDR validates SSH_CIDR before terraform fetches its provider, and asks for a missing one.
func (r *Rig) requireCIDR(ctx context.Context) (err error) {
	if r.CIDR != "" {
		r.CIDR, err = parseCIDR(r.CIDR)
		return err
	}
	st, err := r.state()
	if err != nil || st.variables()[cidrVariable] != "" || r.configured(cidrVariable) != "" ||
		strings.Contains(r.getenv("TF_CLI_ARGS")+r.getenv("TF_CLI_ARGS_plan"), "-var") {
		return err
	}
	for r.interactive() && !r.JSON {
		answer, err := r.ask(ctx, "Only your public IPv4 address may reach the hosts ("+findAddress+").\nSSH_CIDR: ")
		if err != nil {
			return err
		}
		if answer == "" {
			break
		}
		if r.CIDR, err = parseCIDR(answer); err == nil {
			return nil
		}
		fmt.Fprintf(r.Stderr, "deploy: %v\n", err)
	}
	return about.Option("SSH_CIDR", exit.Usagef("SSH_CIDR is not set: give your own address (SSH_CIDR=ADDRESS/32); %s", findAddress))
}

// parseCIDR also accepts a single address. variables.tf enforces the same limit.
func parseCIDR(text string) (string, error) {
	p, err := netip.ParsePrefix(text)
	if err != nil {
		p, err = netip.ParsePrefix(text + "/32")
	}
	switch {
	case err != nil || !p.Addr().Is4():
		return "", about.Option("SSH_CIDR", exit.Usagef("SSH_CIDR=%.60q: expected your public IPv4 address or range, such as 203.0.113.7/32", text))
	case p.Bits() < 16:
		return "", about.Option("SSH_CIDR", exit.Usagef("SSH_CIDR=%s is wider than /16: give your own address, such as 203.0.113.7/32", text))
	}
	return p.Masked().String(), nil
}
