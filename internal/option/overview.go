package option

import (
	"fmt"
	"io"
	"slices"
	"strings"
)

// topic is a user's question, with the commands that answer it.
type topic struct {
	question string
	// main are shown in the overview. Each summary is short enough to stand beside the question,
	// and says what sets the command apart from its neighbors.
	main []Command
	// further names the commands that only the complete help lists, with spaces between them.
	further string
}

var topics = []topic{
	{"How fast is it?", []Command{
		{"client", "throughput and latency of one load"},
		{"sweep", "latency at each rate that you list"},
		{"edge", "the rate at which latency degrades"},
	}, "demo"},
	{"Which is fastest?", []Command{
		{"compare", "each one's latency and ceiling, or curve"},
		{"choose", "highest rate in an SLO, or node sizes"},
	}, "operations predict"},
	{"Can it be faster?", []Command{
		{"ab", "whether one change helped"},
		{"tune", "the best settings for a load"},
	}, ""},
	{"Is it safe?", []Command{
		{"faults", "what each kind of failure costs"},
		{"faults FAULTS=all", "the whole safety check"},
	}, "power verify conformance"},
	{"Why is it slow?", []Command{{"diagnose", "the cause, from a cluster or its logs"}}, ""},
	{"What was measured?", []Command{{"report", "one page with all runs"}}, "timeline submit"},
	{"Do the published results hold?", nil, "recheck reproduce figures"},
	{"Can I trust this host and the rig?", nil, "doctor calm agree stall"},
	{"How do I run a cluster?", nil, "build up start status leader logs transfer-leader signal restart stop clean cleanup"},
	{"How do I use other hosts?", nil, "plan deploy extend env node-rtt push pull partition heal destroy"},
}

func (t topic) names() (names []string) {
	for _, c := range t.main {
		names = append(names, nameOf(c))
	}
	return append(slices.Compact(names), strings.Fields(t.further)...)
}

// nameOf drops the option with which the overview may show a command.
func nameOf(c Command) string { return strings.Fields(c.Name)[0] }

func commandNamed(commands []Command, name string) (Command, bool) {
	i := slices.IndexFunc(commands, func(c Command) bool { return c.Name == name })
	if i < 0 {
		return Command{}, false
	}
	return commands[i], true
}

// WriteOverview writes the help that fits one screen, in the words of raftrig or of make.
func WriteOverview(w io.Writer, products []string, byMake bool) {
	program, ofProduct := "raftrig", "PRODUCT "
	if byMake {
		program, ofProduct = "make", "PRODUCT."
	}
	fmt.Fprintf(w, "raftrig load-tests Raft implementations. To see it work, run: %s demo\n\n", program)
	for _, t := range topics {
		question := t.question
		for _, c := range t.main {
			if _, isRoot := commandNamed(RootCommands, nameOf(c)); !isRoot {
				c.Name = ofProduct + c.Name
			}
			fmt.Fprintf(w, "%-20s %-17s %s\n", question, c.Name, c.Help)
			question = ""
		}
	}
	row := func(title, commands string) { fmt.Fprintf(w, "%-20s %s\n", title, commands) }
	fmt.Fprintln(w)
	row("A lasting cluster", ofProduct+"up | status | logs | stop")
	row("A fleet on EC2", "deploy | node-rtt | extend | destroy")
	if byMake {
		row("This checkout", "doctor | test | install")
		row("Options", "PRODUCT.help")
	} else {
		row("What this host lacks", "doctor")
		row("Options, examples", "help COMMAND")
	}
	row("All commands", "help all")
	fmt.Fprintf(w, "\n%s", Wrap("Products:", strings.Join(products, " "), len("Products: ")))
}

// WriteTopics lists all commands by the question that they answer.
func WriteTopics(w io.Writer) {
	var listed []string
	for _, t := range topics {
		writeTopic(w, t.question, t.names())
		listed = append(listed, t.names()...)
	}
	var others []string
	for _, c := range slices.Concat(RootCommands, ProductCommands) {
		if !slices.Contains(listed, c.Name) && !slices.Contains(others, c.Name) {
			others = append(others, c.Name)
		}
	}
	writeTopic(w, "Other commands:", others)
}

// writeTopic writes each command as it is typed, with PRODUCT if it acts on one.
func writeTopic(w io.Writer, title string, names []string) {
	const indent = 22
	row := func(typed, help string) { fmt.Fprint(w, Wrap("  "+typed, help, indent)) }
	fmt.Fprintf(w, "\n%s\n", title)
	for _, name := range names {
		root, isRoot := commandNamed(RootCommands, name)
		product, isProduct := commandNamed(ProductCommands, name)
		if root == product {
			row("[PRODUCT] "+name, root.Help)
			continue
		}
		if isRoot {
			row(name, root.Help)
		}
		if isProduct {
			row("PRODUCT "+name, product.Help)
		}
	}
}
