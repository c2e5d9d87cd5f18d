package faults

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/catalog"
	"raftrig/internal/host/inventory"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/render"
	"raftrig/internal/results/quick"
	"raftrig/internal/study"
	"raftrig/internal/study/search"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/osfile"
	"raftrig/internal/text/typed"
)

// The time limits of a search that has no other limit.
const (
	fullSearchTime  = 10 * time.Minute
	quickSearchTime = 2 * time.Minute
)

// runSearch is Run with FAULTS=random.
func runSearch(ctx context.Context, c *study.Command) (render.Result, error) {
	s := &search.Search{Progress: c.Progress, Now: time.Now, KeepGoing: c.Options.On(option.KEEP_GOING), Limits: searchLimits(c)}
	s.Seed = cmp.Or(c.Seed(), 1+rand.Uint64N(1e9))
	s.Reduce = c.Duration(option.REDUCE, study.Default(c, 5*time.Minute, 0))
	allKinds, _ := search.ParseKinds("")
	kinds := study.Read(c, option.ONLY, search.ParseKinds, allKinds)
	parallel := study.Read(c, option.PARALLEL_ROUNDS, parseParallel, 0)
	offered := rate(c)
	subject, properties, err := open(c)
	if err != nil {
		return nil, err
	}
	history, notBool := typed.Bool(cmp.Or(subject.Options().Text(option.HISTORY), "1"))
	switch {
	case s.Limits == search.Limits{}:
		return nil, exit.Usagef("%s: expected a limit above 0", firstSet(c.Options, option.TIME_LIMIT, option.ROUNDS, option.FAULT_LIMIT))
	case c.Options.Has(option.REPEATS):
		return nil, option.About(option.REPEATS, exit.Usagef("REPEATS: a search runs each script once: use ROUNDS or TIME_LIMIT"))
	case subject.Options().Has(option.SLO):
		return nil, option.About(option.SLO, exit.Usagef("SLO: a search judges no latency: remove it"))
	case notBool == nil && !history:
		return nil, option.About(option.HISTORY, exit.Usagef("HISTORY=0: a search requires the safety check: remove it"))
	case c.Check:
		c.Estimate = search.Limits{Time: s.Limits.Time}.Usual()
		return nil, nil
	}
	space, err := subject.SearchSpace(ctx)
	if err == nil && !slices.Contains(space.Varies, option.WORKLOAD.String()) {
		err = checkable(c, properties, subject)
	}
	if err == nil {
		s.Capacity, err = capacity(c, subject, parallel, space.Shared)
	}
	if err != nil {
		return nil, err
	}
	s.Product, s.FailOn, s.Known = subject.Product, properties, catalog.Find(subject.Product).Bugs
	s.Space.Groups = slices.Max(option.GroupCounts(subject.Options()))
	s.Space.Varies, s.Space.MinNodes, s.Space.MaxNodes = space.Varies, space.MinNodes, space.MaxNodes
	runner := search.Commands{Executor: subject.Executor, Product: subject.Product, User: subject.Options(), Given: repeated(subject)}
	if catalog.Find(subject.Product).Class == "" {
		runner.Product = subject.Engine.Folder
	} else if options := subject.Options(); options.Text(option.PROFILE) != "stock" && !stock(options) {
		s.Untried = []string{"the stock settings (PROFILE=stock)"}
	}
	if c.Options.Has(option.RATE) {
		runner.Given = append(runner.Given, spec.Run{Load: spec.Load{Rate: spec.Is(offered)}}.Options()...)
	}
	s.Runner = runner
	if err := probe(ctx, s, subject, kinds); err != nil {
		return nil, err
	}
	return execute(ctx, c, s, subject)
}

// searchLimits returns the user's limits, or else the default time.
func searchLimits(c *study.Command) search.Limits {
	if firstSet(c.Options, option.TIME_LIMIT, option.ROUNDS, option.FAULT_LIMIT) == nil {
		return search.Limits{Time: study.Default(c, fullSearchTime, quickSearchTime)}
	}
	return search.Limits{
		Time:   c.Duration(option.TIME_LIMIT, 0),
		Rounds: c.Count(option.ROUNDS, 0, 0, math.MaxInt32),
		Faults: c.Count(option.FAULT_LIMIT, 0, 0, math.MaxInt32),
	}
}

// execute runs a search in a new folder.
func execute(ctx context.Context, c *study.Command, s *search.Search, subject *study.Subject) (_ render.Result, err error) {
	dir := filepath.Join(subject.Engine.Out, "search") // the report page reads no folder that deep
	if err := cmp.Or(os.MkdirAll(dir, 0o755), osfile.CheckWritable(dir)); err != nil {
		return nil, fmt.Errorf("%s: %w", dir, err)
	}
	unlock, err := lockHost(ctx, c, subject)
	if err != nil {
		return nil, err
	}
	defer unlock()
	if s.Folder, err = newFolder(filepath.Join(dir, fmt.Sprintf("%s-seed%d", c.FullName(), s.Seed))); err != nil {
		return nil, err
	}
	fmt.Fprintf(c.Progress, "%s: searching with SEED=%d in %s\n", s.Product, s.Seed, s.Folder)
	result, err := s.Run(ctx)
	text := render.Lines(strings.Split(strings.TrimSpace(result.String()), "\n"))
	return searchNote(c, s).Add(render.With(result, render.Document{text})), err
}

// lockHost locks this host, unless the rounds run over ssh and lock the client's.
func lockHost(ctx context.Context, c *study.Command, subject *study.Subject) (unlock func(), err error) {
	if subject.Options().Text(option.TRANSPORT) == inventory.TransportSSH {
		return func() {}, nil
	}
	return c.LockHost(ctx, subject)
}

func stock(options option.Set) bool { return options.Applies(option.STOCK) && options.On(option.STOCK) }

// searchNote returns nil for a full search.
func searchNote(c *study.Command, s *search.Search) *quick.Note {
	if !c.Quick() {
		return nil
	}
	var leftOut []string
	if s.Limits.Time == quickSearchTime && !c.Options.Has(option.TIME_LIMIT) {
		leftOut = append(leftOut, quick.Fewer(int(quickSearchTime.Minutes()), int(fullSearchTime.Minutes()), "minutes of searching"))
	}
	if s.Reduce == 0 {
		leftOut = append(leftOut, "reducing and repeating a violation")
	}
	return quick.New("a short search finds only frequent violations", leftOut...)
}

// adaptive is the value of PARALLEL_ROUNDS=auto.
const adaptive = -1

func parseParallel(text string) (int, error) {
	const maxRounds = 1000
	if strings.EqualFold(text, "auto") {
		return adaptive, nil
	}
	if n, _ := strconv.Atoi(text); n >= 1 && n <= maxRounds {
		return n, nil
	}
	return 0, fmt.Errorf("expected auto, or a number from 1 to %d", maxRounds)
}

// capacity returns how many rounds may run at once; parallel is 0 by default. Clusters that shared a
// file would seem to lose data, and only the built-in products are known to keep to their own folders.
func capacity(c *study.Command, subject *study.Subject, parallel int, shared string) (search.Capacity, error) {
	product := catalog.Find(subject.Product)
	switch {
	case parallel > 1 && shared != "":
		return nil, option.About(option.PARALLEL_ROUNDS, exit.Usagef("PARALLEL_ROUNDS=%d: the rounds would share %s: remove the option", parallel, shared))
	case parallel > 0 || shared != "":
		return search.Fixed(max(1, parallel)), nil
	case parallel == adaptive || product.Class != "":
		return search.Adaptive(product.JITWarmup > 0), nil
	}
	c.Notef("PARALLEL_ROUNDS=auto searches several times as fast, if the nodes write only to their own folders")
	return search.Fixed(1), nil
}

// newFolder creates a folder, with a number after its name if that is taken.
func newFolder(name string) (string, error) {
	for n, dir := 2, name; ; n, dir = n+1, fmt.Sprint(name, "-", n) {
		if err := os.Mkdir(dir, 0o755); !errors.Is(err, os.ErrExist) {
			return dir, err
		}
	}
}

// repeated returns the user's options that a round depends on, apart from the fleet's hosts.
func repeated(subject *study.Subject) (options []string) {
	stored := subject.Options()
	for _, v := range stored.Written(option.CommandLine) { // the settings lack those that only a SERVER_CONFIG uses
		if option.Lookup(v.Name) == nil && !strings.HasPrefix(v.Name, "RAFTRIG_") {
			options = append(options, v.String())
		}
	}
	for _, s := range subject.Settings(true) {
		v, _ := option.ParseVar(s)
		o := option.Lookup(v.Name)
		ofHosts := o != nil && o.Group == option.Fleet
		if option.In(v.Name, option.CLUSTER, option.NON_VOTERS, option.SPARES) {
			s, ofHosts = stored.Get(option.Named(v.Name)).String(), false
		}
		noRTT := option.In(v.Name, option.RTT) && (v.Value == "0" || v.Value == "0s")
		if !ofHosts && v.Name != "DELAY" && !noRTT && !strings.HasPrefix(v.Value, "sha256:") {
			options = append(options, s)
		}
	}
	for _, o := range option.Build.Options {
		if value := stored.ByName(o.Name); value != "" && o.Of(subject.Product) {
			options = append(options, o.Name+"="+value)
		}
	}
	return options
}
