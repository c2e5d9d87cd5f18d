package raftrigcmd

import (
	"cmp"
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
	"raftrig/internal/render"
	"raftrig/internal/results"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/typed"
	"raftrig/record"
	"raftrig/rig"
)

func (s *session) predict() error {
	var q predict.Question
	format, err := s.options.Format()
	if err = cmp.Or(err, s.predictConditions(&q), s.predictLoad(&q)); err != nil {
		return err
	}
	if names := s.options.Text(option.PRODUCTS); len(typed.List(names)) > 0 {
		products, err := s.products()
		if err != nil {
			return err
		}
		for i, given := range typed.List(names) {
			q.Products = append(q.Products, predict.Product{Name: products[i].Name, Given: given})
		}
	}
	var fits []*predict.Fit
	if q.Source = s.options.Text(option.RECORDS); q.Source != "" {
		fits, err = s.refit(q.Source)
	} else {
		q.Source = "raftrig's published records"
		if fits, err = predict.Load(filepath.Join(s.Home, "figures", predict.File)); errors.Is(err, fs.ErrNotExist) {
			err = nil
		}
		fits = predict.Current(fits, s.versionInUse)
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
	return render.Write(s.ToResult().Stdout, format, answer)
}

// predictConditions reads the conditions as compare does: those of the command line, or else the
// fleet's, or else the default.
func (s *session) predictConditions(q *predict.Question) error {
	given, implied := s.options.Without(option.DISK, option.JITTER, option.LOSS, option.BANDWIDTH), !givesDistance(s.options)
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
			return exit.Usagef("%s: zone %s holds a majority, so latency depends on the leader's zone: measure it with compare", given.Get(option.ZONES), zone)
		}
	}
	for _, k := range []option.Key{option.RTT, option.SYNC_LATENCY} {
		if len(typed.Values(given.Text(k))) > 1 {
			return exit.Usagef("%s: predict takes one value: give that of the leader's nearest quorum", given.Get(k))
		}
	}
	q.RTTMS, q.SyncMS, q.Zones, q.ClientAt = slices.Max(append(c.RTTUS, 0))/1e3, float64(c.Sync(1))/1e6, c.NodeZones, c.ClientAt
	if implied && (s.remote() || s.onNetns()) {
		err = s.fleetConditions(q, given.Has(option.SYNC_LATENCY))
	}
	q.Emulate = s.remote() && !q.OnFleet
	return err
}

// fleetConditions replaces the default conditions with what has been measured on the fleet.
func (s *session) fleetConditions(q *predict.Question, keepSync bool) error {
	c := s.lastCluster()
	if text := s.options.Text(option.NODE_RTT); text != "" && json.Unmarshal([]byte(text), &c.RTT) != nil {
		return exit.Usagef("NODE_RTT: not what node-rtt wrote: run raftrig node-rtt again")
	}
	nodes, _ := strconv.Atoi(s.options.OrDefault(option.CLUSTER))
	trips := []float64{0}
	for node := 2; node <= min(nodes, inventory.MaxNodes); node++ {
		trips = append(trips, c.RoundTripUS(1, node))
	}
	if slices.Contains(trips[1:], 0) {
		q.Notes = append(q.Notes, "RTT is that of "+s.options.OrDefault(option.CONDITIONS)+", not the fleet's: run raftrig node-rtt to predict for the fleet.")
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
func (s *session) lastCluster() (c record.Cluster) {
	const searched = 100
	files, _ := fs.Glob(os.DirFS(s.Root), "results/*/2*.json") // a record's name begins with its time
	slices.SortFunc(files, func(a, b string) int { return cmp.Compare(filepath.Base(b), filepath.Base(a)) })
	elsewhere := func(n record.Node) bool {
		host, _, _ := net.SplitHostPort(n.Addr)
		key := fmt.Sprintf("NODE%d", n.ID)
		return host != cmp.Or(s.options.ByName(key+"_PRIVATE"), s.options.ByName(key))
	}
	for _, file := range files[:min(len(files), searched)] {
		switch r, err := record.Read(filepath.Join(s.Root, file)); {
		case err != nil || r.Emulation != nil || !strings.EqualFold(r.Cluster.Topology, s.options.OrDefault(option.TOPOLOGY)) || slices.ContainsFunc(r.Cluster.Nodes, elsewhere):
		case r.Cluster.Disk() != nil:
			return r.Cluster
		case c.Nodes == nil:
			c = r.Cluster
		}
	}
	return c
}

// predictLoad reads RATE, or THREADS=1 for one closed-loop client.
func (s *session) predictLoad(q *predict.Question) error {
	if threads := s.options.Text(option.THREADS); threads != "" {
		if threads != "1" || s.options.From(option.CommandLine).Has(option.RATE) {
			return exit.Usagef("THREADS=%s: predict takes either THREADS=1, for one closed-loop client, or RATE", threads)
		}
		return nil
	}
	rate, err := typed.Rate(s.options.OrDefault(option.RATE))
	if err != nil {
		return exit.Usagef("RATE=%s: %v", s.options.Text(option.RATE), err)
	}
	q.Rate = float64(rate)
	return nil
}

// refit fits the user's records: one path, or a list of paths.
func (s *session) refit(records string) ([]*predict.Fit, error) {
	paths := []string{s.path(records)}
	if _, err := os.Stat(paths[0]); err != nil {
		paths = nil
		for _, path := range typed.List(records) {
			paths = append(paths, s.path(path))
		}
	}
	runs, err := predict.Read(paths...)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, exit.Usagef("RECORDS: %v: give records, folders or *.tar.gz archives", err)
	} else if err != nil {
		return nil, fmt.Errorf("RECORDS: %w", err)
	}
	if n := len(runs.Unreadable); n > 0 {
		s.say("warning: files that are not records are ignored: %d, such as: %v", n, runs.Unreadable[0])
	}
	return runs.Fit(), nil
}
