package option

import (
	"fmt"
	"io"
	"strings"
)

// questions are those of the manual's guides, each with the command line that answers it.
var questions = []struct{ text, product, command string }{
	{"How fast is it?", "PRODUCT", "client MODE=open RATE=5k"},
	{"Which product is fastest?", "", "compare CONDITIONS=cross-region"},
	{"What rate meets my SLO?", "", "choose SLO='p99<20ms' QUICK=1"},
	{"Did my change help?", "PRODUCT", "ab B=../my-raft QUICK=1"},
	{"Which settings are best?", "PRODUCT", "tune QUICK=1"},
	{"What do failures cost or lose?", "PRODUCT", "faults QUICK=1"},
	{"Why is my cluster slow?", "PRODUCT", "diagnose ENDPOINTS=10.0.0.1"},
	{"What were the results?", "", "report"},
}

// WriteOverview writes the help that fits one screen, in the words of raftrig or of make.
func WriteOverview(w io.Writer, products []string, byMake bool) {
	program, join := "raftrig", " "
	if byMake {
		program, join = "make", "."
	}
	row := func(text, product, command string) {
		fmt.Fprintf(w, "  %-31s %s %s\n", text, program, strings.TrimPrefix(product+join+command, join))
	}
	fmt.Fprintf(w, "raftrig load-tests Raft implementations. To see it work, run: %s demo\n\n", program)
	for _, q := range questions {
		row(q.text, q.product, q.command)
	}
	fmt.Fprintf(w, "\n%s\n", Wrap("Products:", strings.Join(products, " "), len("Products: ")))
	row("A cluster for several runs", "PRODUCT", "up | status | logs | stop")
	row("A fleet on EC2", "", "deploy | node-rtt | extend | destroy")
	row("What this host lacks", "", "doctor")
	if byMake {
		row("Testing and installing", "", "test | install")
		row("A product's options", "PRODUCT", "help")
	} else {
		row("A command's options", "", "help COMMAND")
	}
	row("All other commands", "", "help all")
}
