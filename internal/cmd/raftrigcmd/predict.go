package raftrigcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/analysis/predict"
	"raftrig/internal/emulation/conditions"
	"raftrig/internal/host/inventory"
	"raftrig/internal/option"
	"raftrig/internal/results"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/osfile"
	"raftrig/internal/text/typed"
	"raftrig/record"
	"raftrig/rig"
)

// predictor estimates latency from stored records, without measuring.
type predictor struct {
	workspace rig.Workspace
	products  productOpener
	options   option.Set
	out       console
}

func (p predictor) run(ctx context.Context) error {
	var q predict.Question
	format, err := p.options.Format()
	if err = cmp.Or(err, p.readConditions(&q), p.readLoad(&q)); err != nil {
		return err
	}
	if names := p.options.Text(option.PRODUCTS); len(typed.List(names)) > 0 {
		products, err := p.products.selected(ctx, p.options)
		if err != nil {
			return err
		}
		for i, given := range typed.List(names) {
			q.Products = append(q.Products, predict.Product{Name: products[i].Name, Given: given})
		}
	}
	var fits []*predict.Fit
	if q.Source = p.options.Text(option.RECORDS); q.Source != "" {
		fits, err = p.refit(q.Source)
	} else {
		q.Source = "raftrig's published records"
		if fits, err = predict.Load(filepath.Join(p.workspace.Home, "figures", predict.File)); errors.Is(err, fs.ErrNotExist) {
			err = nil
		}
		fits = predict.Current(fits, func(product string) string { return versionInUse(p.workspace.Root, p.options, product) })
		if q.Products == nil {
			q.Notes = append(q.Notes, predict.Unpublished(fits)...)
		}
	}
	if err != nil {
		return err
	}
	answer, err := predict.Answer(fits, q)
	if err != nil {
		return err
	}
	return p.out.writeResult(format, answer)
}

// readConditions reads the conditions as compare does: those of the command line, or else the
// fleet's, or else the default.
func (p predictor) readConditions(q *predict.Question) error {
	given, implied := p.options.Without(option.DISK, option.JITTER, option.LOSS, option.BANDWIDTH), !givesDistance(p.options)
	if implied {
		given = given.With(option.CONDITIONS.Is(given.OrDefault(option.CONDITIONS)))
	}
	nodes, err := votersByZones(given.From(option.CommandLine))
	if err != nil {
		return err
	}
	nodes = cmp.Or(nodes, inventory.DefaultNodes)
	c, err := conditions.Parse(given.ByName, nodes)
	if err != nil {
		return rig.UsageError{Err: err}
	}
	for _, zone := range c.ZoneNames() {
		if 2*len(results.Where(c.NodeZones, func(z string) bool { return z == zone })) > nodes {
			return option.About(option.ZONES, exit.Usagef("%s: zone %s holds a majority, so latency depends on the leader's zone: measure it with compare", given.Get(option.ZONES), zone))
		}
	}
	for _, k := range []option.Key{option.RTT, option.SYNC_LATENCY} {
		if len(typed.Values(given.Text(k))) > 1 {
			return option.About(k, exit.Usagef("%s: predict takes one value: give that of the leader's nearest quorum", given.Get(k)))
		}
	}
	q.RTTMS, q.SyncMS, q.Zones, q.ClientAt = slices.Max(append(c.RTTUS, 0))/1e3, float64(c.Sync(1))/1e6, c.NodeZones, c.ClientAt
	kind := fleetKindOf(p.options)
	if implied && !kind.loopback() {
		err = p.fleetConditions(q, given.Has(option.SYNC_LATENCY))
	}
	q.Emulate = kind.remote && !q.OnFleet
	return err
}

// fleetConditions replaces the default conditions with what has been measured on the fleet.
func (p predictor) fleetConditions(q *predict.Question, keepSync bool) error {
	c := p.lastCluster()
	if text := p.options.Text(option.NODE_RTT); text != "" && json.Unmarshal([]byte(text), &c.RTT) != nil {
		return option.About(option.NODE_RTT, exit.Usagef("NODE_RTT: not what node-rtt wrote: run raftrig node-rtt again"))
	}
	nodes, _ := strconv.Atoi(p.options.OrDefault(option.CLUSTER))
	trips := []float64{0}
	for node := 2; node <= min(nodes, inventory.MaxNodes); node++ {
		trips = append(trips, c.RoundTripUS(1, node))
	}
	if slices.Contains(trips[1:], 0) {
		q.Notes = append(q.Notes, "RTT is that of "+p.options.OrDefault(option.CONDITIONS)+", not the fleet's: run raftrig node-rtt to predict for the fleet.")
		return nil
	}
	slices.Sort(trips)
	q.RTTMS, q.OnFleet = math.Round(trips[len(trips)/2])/1e3, !keepSync && q.ClientAt == 0
	q.Notes = append(q.Notes, "RTT was measured on the fleet, from node 1 to its nearest quorum.")
	if d := c.Disk(); d != nil && !keepSync {
		q.SyncMS = math.Round(d.P50US) / 1e3
		q.Notes = append(q.Notes, "SYNC_LATENCY was measured on the fleet's slowest disk.")
	} else if !keepSync {
		q.Notes = append(q.Notes, "SYNC_LATENCY is assumed: a run with DURABLE=synced measures the fleet's disks.")
	}
	return nil
}

// lastCluster describes the fleet as its latest synced run found it, or else its latest run.
func (p predictor) lastCluster() (c record.Cluster) {
	const searched = 100
	files, _ := fs.Glob(os.DirFS(p.workspace.Root), "results/*/2*.json") // a record's name begins with its time
	slices.SortFunc(files, func(a, b string) int { return cmp.Compare(filepath.Base(b), filepath.Base(a)) })
	elsewhere := func(n record.Node) bool {
		host, _, _ := net.SplitHostPort(n.Addr)
		key := fmt.Sprintf("NODE%d", n.ID)
		return host != cmp.Or(p.options.ByName(key+"_PRIVATE"), p.options.ByName(key))
	}
	for _, file := range files[:min(len(files), searched)] {
		switch r, err := record.Read(filepath.Join(p.workspace.Root, file)); {
		case err != nil || r.Emulation != nil || !strings.EqualFold(r.Cluster.Topology, p.options.OrDefault(option.TOPOLOGY)) || slices.ContainsFunc(r.Cluster.Nodes, elsewhere):
		case r.Cluster.Disk() != nil:
			return r.Cluster
		case c.Nodes == nil:
			c = r.Cluster
		}
	}
	return c
}

// readLoad reads RATE, or THREADS=1 for one closed-loop client.
func (p predictor) readLoad(q *predict.Question) error {
	if threads := p.options.Text(option.THREADS); threads != "" {
		if threads != "1" || p.options.From(option.CommandLine).Has(option.RATE) {
			return option.About(option.THREADS, exit.Usagef("THREADS=%s: predict takes either THREADS=1, for one closed-loop client, or RATE", threads))
		}
		return nil
	}
	rate, err := typed.Rate(p.options.OrDefault(option.RATE))
	if err != nil {
		return option.About(option.RATE, exit.Usagef("RATE=%s: %v", p.options.Text(option.RATE), err))
	}
	q.Rate = float64(rate)
	return nil
}

// refit fits the user's records: one path, or a list of paths.
func (p predictor) refit(records string) ([]*predict.Fit, error) {
	paths := []string{osfile.From(p.workspace.Root, records)}
	if _, err := os.Stat(paths[0]); err != nil {
		paths = nil
		for _, path := range typed.List(records) {
			paths = append(paths, osfile.From(p.workspace.Root, path))
		}
	}
	runs, err := predict.Read(paths...)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, option.About(option.RECORDS, exit.Usagef("RECORDS: %v: give records, folders or *.tar.gz archives", err))
	} else if err != nil {
		return nil, option.About(option.RECORDS, fmt.Errorf("RECORDS: %w", err))
	}
	if n := len(runs.Unreadable); n > 0 {
		p.out.say("warning: files that are not records are ignored: %d, such as: %v", n, runs.Unreadable[0])
	}
	return runs.Fit(), nil
}
