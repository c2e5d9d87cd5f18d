package option

import (
	"strings"

	"raftrig/internal/catalog"
)

// Guide is how the help of a command begins.
type Guide struct {
	// Examples are command lines after "raftrig", with PRODUCT for the product and TWO for a list.
	Examples []string
	// Main are the few options that matter most.
	Main []string
}

func guide(main string, examples ...string) Guide { return Guide{examples, strings.Fields(main)} }

// existingExamples has a command line for each product that can be an existing cluster.
func existingExamples(command string) (examples []string) {
	for _, product := range catalog.Taking("ENDPOINTS") {
		examples = append(examples, product+" "+command+" --endpoints 10.0.0.1")
	}
	return examples
}

// Guides are by command; the empty name is that of raftrig's own help.
var Guides = map[string]Guide{
	"": guide("PRODUCTS CONDITIONS MODE RATE SLO DURABLE",
		"demo",
		"compare --products TWO --conditions cross-region",
		"choose --slo 'p99<5ms' --quick",
		"PRODUCT up client stop --mode open --rate 20k"),
	"demo": guide("WARMUP MEASURE", "demo", "demo --measure 5s"),
	"compare": guide("PRODUCTS CONDITIONS RTT RATE RATES SLO WINDOW FORMAT",
		"compare", "compare --products TWO --rtt 35ms --rate 5k", "compare --rates 1k,2k,5k --slo 'p99<50ms' --quick"),
	"choose": guide("SLO RATE PRODUCTS QUICK CONDITIONS DURABLE FORMAT",
		"choose --slo 'p99<5ms' --quick", "choose --slo 'p99<50ms' --conditions cross-region --products TWO",
		"choose --rate 20k --slo 'p99<10ms' --raft-groups 500 --quick"),
	"operations": guide("PRODUCTS STATE ONLY QUICK FORMAT", "operations --products TWO --state 64M"),
	"reproduce":  guide("QUICK PRODUCTS ONLY", "reproduce --quick"),
	"predict":    guide("CONDITIONS RTT SYNC_LATENCY RATE PRODUCTS", "predict --rtt 35ms --sync-latency 1ms --rate 5k"),
	"recheck":    guide("PRODUCTS CONDITIONS ONLY QUICK FORMAT", "recheck", "recheck --products TWO --conditions cross-region --only latency"),
	"faults": guide("PRODUCTS FAULTS QUICK RATE REPEATS TIME_LIMIT",
		"faults --products TWO", "PRODUCT faults --faults 'calm kill leader for 5s' --repeats 3", "PRODUCT faults --faults random --time-limit 10m"),
	"power":  guide("PRODUCTS ROUNDS QUICK DURABLE", "PRODUCT power --rounds 10"),
	"report": guide("SITE PRIVATE", "report", "report --site public"),
	"up":     guide("CLUSTER DURABLE ELECTION_TIMEOUT", "PRODUCT up", "PRODUCT up --cluster 5 --durable synced"),
	"client": guide("MODE RATE THREADS MEASURE SIZE SLO",
		"PRODUCT client --threads 100", "PRODUCT client --mode open --rate 20k --slo 'p99<5ms'"),
	"diagnose": guide("ENDPOINTS MEASURE FOREIGN LOGS PROMETHEUS MONITOR_AT FORMAT",
		append(existingExamples("diagnose"), "PRODUCT diagnose", "PRODUCT diagnose --measure 10s --foreign")...),
	"sweep":           guide("RATES REPEATS QUICK NAME", "PRODUCT up sweep stop --rates 10k,25k,50k"),
	"edge":            guide("START MAX_RATE QUICK WINDOW", "PRODUCT up edge stop --start 10k"),
	"ab":              guide("A B QUICK PAIRS FORMAT", "PRODUCT ab --b ../my-raft --pairs 16"),
	"tune":            guide("TRY GOAL QUICK TIME_LIMIT MODE RATE THREADS FORMAT", "PRODUCT tune --quick", "PRODUCT tune --mode open --rate 5k --try GOGC=100,400"),
	"signal":          guide("SIG NODES", "PRODUCT signal --sig STOP --nodes 2"),
	"transfer-leader": guide("TO", "PRODUCT transfer-leader --to 2"),
	"deploy":          guide("TOPOLOGY SSH_KEY SSH_CIDR TTL", "deploy --topology multi_az --ssh-key ~/.ssh/id_ed25519 --ttl 2h"),
}

// textChoices are the values of options that their programs parse.
var textChoices = map[string]string{
	"MODE": "closed, open", "ARRIVAL": "uniform, poisson", "PACE": "auto, spin, park", "IDLE": "auto, kernel, poll",
	"CHECK_READS": "auto, linearizable",
	"KEY_DIST":    "uniform, zipf", "HISTORY": "auto, all, 0", "READ_FROM": "leader, nearest, all", "CONSISTENCY": "linearizable, lease, local",
	"TOPOLOGY": "local, netns, single_az, multi_az", "SIG": "STOP, CONT, TERM, KILL, INT, QUIT, HUP", "CLUSTER": "1, 3, 5, 7",
}

// Choices returns the usual values of an option with a command, or nil if it has no such list.
func (o *Option) Choices(command string) []string {
	switch {
	case o.Name == "FORMAT" && HasResult(command):
		return Formats(command)
	case o.IsBoolean():
		return on("1", "0")
	case textChoices[o.Name] != "":
		return strings.Split(textChoices[o.Name], ", ")
	case strings.Contains(o.Type.Name, ", "):
		return strings.Split(o.Type.Name, ", ")
	}
	return nil
}
