package deploy

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/fleet"
	"raftrig/internal/host/inventory"
	"raftrig/internal/render"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/osfile"
	"raftrig/internal/text/about"
)

// Rig is a fleet on EC2 and the verbs over it.
type Rig struct {
	Settings
	Stdin  io.Reader
	Stdout io.Writer
	Stderr io.Writer
	// Environ has NAME=value for variables that override those of this process.
	Environ []string
	// Mirror is a folder with the provider; "" is terraform's registry.
	Mirror string
	// Builder may be nil. Then only the programs in bin/ are checked against the hosts.
	Builder Builder

	earlier *given // nil if fleetsFile does not list the fleet
}

// load selects the fleet, checks the settings, and reads what is known of it.
func (r *Rig) load(create bool) (*state, error) {
	if err := r.locate(); err != nil {
		return nil, err
	}
	if err := r.check(create); err != nil {
		return nil, err
	}
	if err := r.recall(); err != nil {
		return nil, err
	}
	return r.state()
}

// begin checks the settings and reads the state, by which it fills them in.
func (r *Rig) begin(create bool) (*hosts, error) {
	st, err := r.load(create)
	if err != nil {
		return nil, err
	}
	h := st.hosts()
	r.Topology = cmp.Or(r.Topology, h.wanted, MultiAZ)
	r.Nodes = cmp.Or(r.Nodes, h.nodes, inventory.DefaultNodes)
	r.Clients = cmp.Or(r.Clients, h.clients)
	if !r.SparesSet {
		r.Spares = h.spares
	}
	if r.Spares < 0 || r.Nodes+r.Spares > inventory.MaxNodes {
		return nil, about.Option("CLUSTER", exit.Usagef("CLUSTER=%d with SPARES=%d: a fleet has at most %d nodes, including its spares", r.Nodes, r.Spares, inventory.MaxNodes))
	}
	if names := hostNames(r.Nodes+r.Spares, r.Clients); r.Replace != "" && !slices.Contains(names, r.Replace) {
		return nil, exit.Usagef("REPLACE=%s: expected %s", r.Replace, strings.Join(names, ", "))
	}
	return h, nil
}

// login finds the ssh key, and sees that the settings make an inventory that the
// fleet's commands take, before anything is made that costs money. The addresses
// are for documentation (RFC 5737).
func (r *Rig) login(h *hosts) (key, public string, err error) {
	if key, public, err = r.keyPair(h.key); err != nil {
		return "", "", err
	}
	nowhere := &hosts{nodes: r.Nodes, spares: r.Spares}
	for i, name := range hostNames(r.Nodes+r.Spares, r.Clients) {
		addr := fmt.Sprintf("192.0.2.%d", i+1)
		nowhere.list = append(nowhere.list, host{name: name, public: addr, private: addr, zone: "none"})
	}
	if _, err := r.open(nowhere, key); err != nil {
		return "", "", exit.UsageError{Err: err}
	}
	return key, public, nil
}

// plan has terraform plan what the settings ask for, into a file of its own, which the
// caller removes: it holds what may be secret.
func (r *Rig) plan(ctx context.Context, public string, more ...string) (p *plan, file string, err error) {
	if err := r.requireCIDR(ctx); err != nil {
		return nil, "", err
	}
	if err := r.init(ctx); err != nil {
		return nil, "", err
	}
	f, err := os.CreateTemp("", "raftrig-*.tfplan")
	if err != nil {
		return nil, "", err
	}
	f.Close()
	p = &plan{hosts: make(map[string][]string)}
	args := append(append(r.arguments(public), more...), "-out="+f.Name())
	if r.Replace != "" {
		args = append(args, fmt.Sprintf("-replace=aws_instance.host[%q]", r.Replace))
	}
	if err := r.run(ctx, p.heed, "plan", args...); err != nil {
		os.Remove(f.Name())
		return nil, "", err
	}
	return p, f.Name(), nil
}

// Plan shows what Deploy would do, and returns a summary with the fleet's cost. Its JSON form is
// terraform's. Nothing is changed. A failed check of the hosts returns both a result and an error.
func (r *Rig) Plan(ctx context.Context) (render.Result, error) {
	h, err := r.begin(true)
	if err != nil {
		return nil, err
	}
	key, public, err := r.login(h)
	if err != nil {
		return nil, err
	}
	p, file, err := r.plan(ctx, public)
	if err != nil {
		return nil, err
	}
	defer os.Remove(file)
	if r.JSON {
		var document bytes.Buffer
		if err := r.terraform(ctx, &document, nil, "show", "-json", "-no-color", file); err != nil {
			return nil, err
		}
		return render.With(json.RawMessage(document.Bytes()), nil), nil
	}
	var lines render.Lines
	if p.changes == 0 { // otherwise terraform shows the cost among its outputs
		lines = append(lines, "the fleet costs "+h.cost)
	} else if err := r.terraform(ctx, r.Stdout, nil, "show", "-no-color", file); err != nil {
		return nil, err
	}
	if r.Topology == MultiAZ {
		lines = append(lines, crossZoneCost)
	}
	if p.createsHosts() {
		_, err = r.preflight(ctx, file, h, key)
	}
	return render.Document{append(lines, p.summary())}, err
}

// Deploy makes the fleet what the settings say, waits until its hosts are up,
// and writes .env. Before it touches a host that there is, it asks. Called again it
// completes what failed.
func (r *Rig) Deploy(ctx context.Context) error {
	h, err := r.begin(true)
	if err != nil {
		return err
	}
	if r.Wait == 0 && r.TTLSet {
		return about.Option("TTL", exit.Usagef("TTL=%s with WAIT=0: the TTL can only be set on running hosts: run raftrig extend TTL=%s when they are up", r.TTL, r.TTL))
	}
	key, public, err := r.login(h)
	if err != nil {
		return err
	}
	p, file, err := r.plan(ctx, public)
	if err != nil {
		return err
	}
	defer os.Remove(file)
	fmt.Fprintln(r.Stdout, p.summary())
	if err := r.approve(ctx, p, file, h, key); err != nil {
		return fmt.Errorf("nothing was changed: %w", err)
	}
	previous, _ := inventory.Load(r.env()) // an invalid one has nothing to keep
	if err := r.leave(ctx, len(p.losses()) > 0); err != nil {
		return err
	}
	if err := r.remember(); err != nil {
		return err
	}
	applyErr := r.create(ctx, file, public)
	st, err := r.state()
	if err != nil {
		return errors.Join(applyErr, err)
	}
	if applyErr != nil && r.earlier == nil && !osfile.Exists(filepath.Join(r.Dir, "terraform.tfstate")) { // terraform never began
		return errors.Join(applyErr, r.store(nil))
	}
	if applyErr == nil {
		if st, err = r.resumeClient(ctx, st, public); err != nil {
			return err
		}
	}
	before := h.list
	h = st.hosts()
	r.forget(slices.DeleteFunc(slices.Clone(h.list), func(x host) bool { return slices.Contains(before, x) }))
	if applyErr != nil {
		return r.incomplete(ctx, applyErr, st, len(before) == 0)
	}
	if err := h.complete(); err != nil {
		return err
	}
	fmt.Fprintf(r.Stdout, "it costs %s, until raftrig destroy or its TTL\n", h.cost)
	if r.Topology == MultiAZ {
		fmt.Fprintln(r.Stdout, crossZoneCost)
	}
	if r.Wait > 0 {
		if err := r.settle(ctx, h, key); err != nil {
			return err
		}
	}
	return r.writeEnv(ctx, h, key, previous)
}

// known gives the fleet that there is, and its key.
func (r *Rig) known() (h *hosts, key string, err error) {
	if h, err = r.begin(false); err != nil {
		return nil, "", err
	}
	if err := h.complete(); err != nil {
		return nil, "", err
	}
	if r.Nodes != h.nodes {
		return nil, "", exit.Usagef("the fleet has %d nodes, not %d: raftrig deploy CLUSTER=%d changes it", h.nodes, r.Nodes, r.Nodes)
	}
	if r.Spares != h.spares {
		return nil, "", exit.Usagef("the fleet has %d spares, not %d: raftrig deploy SPARES=%d changes it", h.spares, r.Spares, r.Spares)
	}
	if r.Clients != h.clients {
		return nil, "", exit.Usagef("the fleet has %d clients, not %d: raftrig deploy CLIENTS=%d changes it", h.clients, r.Clients, r.Clients)
	}
	key, public, err := r.login(h)
	if err == nil && public != h.key {
		err = about.Option("SSH_KEY", exit.Usagef("SSH_KEY=%s: not the hosts' key: give the one that deploy used", r.Key))
	}
	return h, key, err
}

// Env writes .env from the state. It asks nothing of AWS.
func (r *Rig) Env(ctx context.Context) error {
	h, key, err := r.known()
	if err != nil {
		return err
	}
	if err := r.keepForeign(); err != nil {
		return err
	}
	previous, _ := inventory.Load(r.env())
	return r.writeEnv(ctx, h, key, previous)
}

// Extend gives all hosts TTL from now on.
func (r *Rig) Extend(ctx context.Context) error {
	h, key, err := r.known()
	if err != nil {
		return err
	}
	if r.earlier != nil && r.TTLSet { // a later Deploy must not bring back the former TTL
		if r.earlier.TTL = nil; r.TTL == 0 {
			r.earlier.TTL = &r.TTL
		}
		if err := r.store(r.earlier); err != nil {
			return err
		}
	}
	err = r.each(h, key, func(f *fleet.Fleet, x host) error {
		ctx, cancel := context.WithTimeout(ctx, askTime)
		defer cancel()
		if err := f.Exec(ctx, []string{"raftrig-ttl", r.ttl()}, io.Discard, io.Discard); err != nil {
			return fmt.Errorf("%s (%s) was not extended: %w; if it has terminated, raftrig deploy recreates it", x.name, x.public, fleet.NodeErrors(err)[0].Err)
		}
		return nil
	})
	return errors.Join(err, r.tellLeft(ctx, h, key))
}

// arguments are those of terraform plan that the settings ask for.
func (r *Rig) arguments(public string) []string {
	args := []string{"-var-file=" + r.Topology + ".tfvars", fmt.Sprintf("-var=nodes=%d", r.Nodes), fmt.Sprintf("-var=clients=%d", r.Clients),
		"-var=ssh_public_key=" + public, fmt.Sprintf("-var=spares=%d", r.Spares)}
	for name, value := range r.variables() {
		if *value != "" {
			args = append(args, "-var="+name+"="+*value)
		}
	}
	return args
}

// apply has terraform carry out a plan, and prints what begins and ends.
func (r *Rig) apply(ctx context.Context, args ...string) error {
	if err := r.init(ctx); err != nil {
		return err
	}
	var launching launches
	shielded, release := launching.shield(ctx, r.Stderr)
	defer release()
	return r.run(shielded, func(m *message) {
		launching.heed(m)
		switch m.Type {
		case "apply_start", "apply_complete", "apply_errored":
			if !strings.HasPrefix(m.Message, "data.") { // those are only read
				fmt.Fprintln(r.Stdout, m.Message)
			}
		}
	}, "apply", append([]string{"-auto-approve"}, args...)...)
}

// tellLeft prints for how long the hosts stay, as far as they answer.
func (r *Rig) tellLeft(ctx context.Context, h *hosts, key string) error {
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	f, err := r.open(h, key)
	if err != nil {
		return err
	}
	if text := f.Everywhere().Stays(ctx); text != "" {
		fmt.Fprintln(r.Stdout, text)
	} else {
		fmt.Fprintln(r.Stderr, "deploy: no host reports its TTL: if they have terminated, raftrig deploy recreates them")
	}
	return f.Disconnect(context.WithoutCancel(ctx))
}
