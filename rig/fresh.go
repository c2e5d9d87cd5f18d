package rig

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"raftrig/internal/option"
)

// fresh is set to a suffix for the data folders of a cluster that Fresh has started.
var fresh = option.Named("RAFTRIG_FRESH")

// Fresh starts a cluster on empty data of its own, calls use with it, and then stops it
// and removes that data, whatever happens: also if this process is killed or loses its
// connection to the hosts. Data of other starts is not touched. For options that the
// product does not support, it returns an UnsupportedError and starts nothing.
func (p *Product) Fresh(ctx context.Context, s Streams, use func(*Product) error) error {
	return p.freshInTurn(ctx, s, nil, use)
}

// freshInTurn is Fresh for a caller that may already have the turn.
func (p *Product) freshInTurn(ctx context.Context, s Streams, t *turn, use func(*Product) error) (err error) {
	s = s.aside()
	if err := p.Supports(ctx); err != nil {
		return err
	}
	if t == nil {
		if t, err = p.awaitVacancy(ctx, s); err != nil {
			return err
		}
		defer t.close()
	}
	if p, err = p.With(fresh.Is(".fresh-" + strings.ToLower(rand.Text()[:10]))); err != nil {
		return err
	}
	if p.held, err = p.leaseFresh(ctx, s, t); err != nil {
		return err
	}
	defer p.held.end()
	defer func() {
		var said Capture
		stopping := said.Streams(nil)
		stopping.Stdout = s.Stdout
		switch left := p.discard(context.WithoutCancel(ctx), stopping); {
		case p.held.lost() != nil: // the hosts clean up, and other errors follow from that
			if !p.held.reported.Load() {
				err = p.held.lost()
			}
		case left != nil:
			err = errors.Join(err, LeftError{p.Name, said.Explain(left)})
		}
	}()
	if err := p.Do(ctx, s, "up"); err != nil {
		return err
	}
	if err := t.adopt(ctx, p, s); err != nil {
		return err
	}
	return use(p)
}

// awaitVacancy takes the turn. It waits for a command of another working directory, but
// refuses a running cluster of this one, which may be the caller's own.
func (p *Product) awaitVacancy(ctx context.Context, s Streams) (*turn, error) {
	c, err := p.call(ctx, s)
	if err == nil {
		err = c.build("build")
	}
	if err != nil {
		return nil, err
	}
	if t, err := c.takeTurn(false); t != nil || err != nil {
		return t, err
	}
	if err := c.vacant(); err != nil {
		return nil, err
	}
	return c.takeTurn(true)
}

// leaseFresh pushes the programs, which the hosts need for it, and takes the lease.
func (p *Product) leaseFresh(ctx context.Context, s Streams, t *turn) (*lease, error) {
	if err := p.Do(ctx, s, "push"); err != nil {
		return nil, err
	}
	c, err := p.call(ctx, s)
	if err == nil {
		err = c.vacant() // the cluster would be taken over, and then stopped
	}
	if err != nil {
		return nil, err
	}
	_, folders := c.freshCommand()
	l, err := c.lease(t, folders)
	if err == nil {
		err = t.begin(folders)
	}
	if err != nil {
		l.end()
		return nil, err
	}
	return l, nil
}

// LeftError means that a cluster could not be stopped, or its data not removed.
type LeftError struct {
	Product string
	Err     error
}

func (e LeftError) Error() string {
	return fmt.Sprintf("the %s cluster was not cleaned up (%v): run raftrig %[1]s stop", e.Product, e.Err)
}

func (p *Product) discard(ctx context.Context, s Streams) error {
	if err := p.Do(ctx, s, "stop"); err != nil {
		return err
	}
	c, err := p.call(ctx, s)
	if err != nil {
		return err
	}
	if _, folders := c.freshCommand(); folders != nil {
		return c.everywhere(append([]string{"rm", "-rf"}, folders...)...)
	}
	return nil
}

// dataRE matches $(data) anywhere in a word, and the character after it.
func (d *description) dataRE() *regexp.Regexp {
	return regexp.MustCompile(`(` + regexp.QuoteMeta(strings.ToValidUTF8(d.desc.Server.Data, "\uFFFD")) + `)($|[^\w.-])`)
}

// managedData returns {data} for an unmodified server that is told of it, and otherwise "".
func (c *call) managedData() string {
	config, _ := c.template() // a start reports it
	server := strings.Join(c.desc.Server.Command, " ")
	if !c.desc.Unmodified() || !config.uses("data") && !strings.Contains(server, "{data}") && !c.dataRE().MatchString(server) {
		return ""
	}
	suffix := c.line().Text(fresh)
	return cmp.Or(c.desc.Config.Data, c.desc.Server.Data+suffix)
}

// freshCommand returns the server command with its data folder renamed for Fresh, and
// the new folders. A server whose data is in {dir} itself gets a subfolder, unless a
// hook may have prepared {dir} for it.
func (c *call) freshCommand() (server, folders []string) {
	suffix := c.line().Text(fresh)
	server = slices.Clone(c.desc.Server.Command)
	if data := c.managedData(); suffix != "" && strings.HasSuffix(data, suffix) {
		for i, word := range server {
			server[i] = c.dataRE().ReplaceAllString(word, "${1}"+suffix+"${2}")
		}
		return server, []string{data}
	}
	for i, word := range server {
		value := word[strings.Index(word, "=")+1:] // of --flag=value, or the whole word
		switch {
		case suffix == "":
			continue
		case word == c.desc.Server.Data:
			value = word
		case value == c.desc.Server.Data:
		case value == "{dir}" && !c.hooked("start") && !c.hooked("up"):
			server[i], value = word+"/data", value+"/data"
		default:
			continue
		}
		server[i] += suffix
		folders = append(folders, value+suffix)
	}
	return server, folders
}

// prepareData returns the server command, after making sure that clean will find its
// data and that a folder which stands for {dir} exists.
func (c *call) prepareData() ([]string, error) {
	server, folders := c.freshCommand()
	data := c.desc.Server.Data
	managed := strings.HasPrefix(c.managedData(), data)
	if c.options.Has(option.DATA_DIR) && (managed || cmp.Or(c.durable(), "memory") != "memory") {
		suffix := c.line().Text(fresh)
		line := data + suffix
		if suffix == "" && !c.lists(data) {
			line = ifMarked + data
		}
		if err := c.remember(line); err != nil {
			return nil, err
		}
	}
	if folders != nil && !managed && !slices.Contains(c.desc.Server.Command, data) {
		return server, c.everywhere(append([]string{"mkdir", "-p"}, folders...)...)
	}
	return server, nil
}
