package render

import (
	"strings"
	"testing"
)

var sample = With(map[string]string{"slo": "p99<5ms"}, Document{
	Heading("Results"),
	Table{{"product", "p99 (ms)", "limited by", "verdict"}, {"a|b", ">=1.5", "leader's  CPU", ""}, {"\x1b[2J", "2", "=disk", "INVALID"}, {"c", "no reply in time"}},
	Notes(nil),
	Notes{"a|b: the leader is limited by its CPU, with p99 12 ms at /a/path-with-hyphens/that-is-longer-than-a-line", "  *try* more"},
	Code{"raftrig a|b up"},
})

func TestFormats(t *testing.T) {
	for format, want := range map[string]string{
		"text": `Results:
product  p99 (ms)  limited by     verdict
a|b      >=1.5     leader's  CPU
?[2J     2         =disk          INVALID
c        no reply in time

a|b: the leader is limited by its CPU, with p99 12 ms at /a/path-with-hyphens/that-is-longer-than-a-line
  *try* more

    raftrig a|b up
`,
		"md": `### Results

| product | p99 (ms) | limited by | verdict |
|---|---|---|---|
| a\|b | >=1.5 | leader's  CPU |  |
| ?\[2J | 2 | =disk | INVALID |
| c | no reply in time |

- a\|b: the leader is limited by its CPU, with p99 12 ms at /a/path-with-hyphens/that-is-longer-than-a-line
  - \*try\* more

    raftrig a|b up
`,
		"csv":  "product,p99 (ms),limited by,verdict\na|b,>=1.5,leader's  CPU,\n?[2J,2,'=disk,INVALID\nc,no reply in time\n",
		"json": "{\n  \"slo\": \"p99<5ms\"\n}\n",
	} {
		var b strings.Builder
		if err := Write(&b, format, sample); err != nil || b.String() != want {
			t.Errorf("%s: got (%v)\n%s\nwant\n%s", format, err, &b, want)
		}
	}
	if err := Write(new(strings.Builder), "xml", sample); err == nil {
		t.Error("an unknown format is accepted")
	}
}

// A cell with two spaces stays one cell, a figure keeps its unit, and a path stays whole.
func TestNarrowTerminal(t *testing.T) {
	want := `Results:
product  p99 (ms)
a|b      >=1.5
` + "\x1b" + `[2J     2
c        no reply in time

product  limited by     verdict
a|b      leader's  CPU
` + "\x1b" + `[2J     =disk          INVALID

a|b: the leader is limited by
    its CPU, with p99 12 ms at
    /a/path-with-hyphens/that-is-longer-than-a-line
  *try* more

    raftrig a|b up
`
	if got := sample.Document().Text(31); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestProseStaysInItsColumn(t *testing.T) {
	table := Styled{Rows: Table{{"offered/s", "result"}, {"5k", "fails: the SLO is missed, and the queue grows"}}, End: 1, Prose: true}
	for width, want := range map[int]string{
		0:  "offered/s  result\n       5k  fails: the SLO is missed, and the queue grows\n",
		40: "offered/s  result\n       5k  fails: the SLO is missed, and\n             the queue grows\n",
	} {
		if got := table.Document().Text(width); got != want {
			t.Errorf("in %d columns:\n%s", width, got)
		}
	}
}
