package ladder_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftrig/sweep/ladder"
)

const (
	first  = "store,open,10000,9997.5,620,1918.125,1200,30,10\n"
	second = "store,open,25000,24992,653,743,0,30,10\n"
	clean  = header + first + second
)

// rowsOf returns the rows of a CSV text without their places.
func rowsOf(t *testing.T, text string) (string, error) {
	all, err := ladder.Read([]string{write(t, text)})
	if err != nil {
		return "", err
	}
	for i := range all[0].Rows {
		all[0].Rows[i].File, all[0].Rows[i].Line = "", 0
	}
	return fmt.Sprintf("%+v", all[0].Rows), nil
}

func replace(s string, pairs ...string) string { return strings.NewReplacer(pairs...).Replace(s) }

func TestOrdinaryVariants(t *testing.T) {
	want, err := rowsOf(t, clean)
	if err != nil || !strings.Contains(want, "Achieved:9997.5 P50US:620 P99US:1918.125 Dropped:1200 MeasureS:30") {
		t.Fatal(want, err)
	}
	semicolons := replace(clean, ",", ";")
	for name, text := range map[string]string{
		"semicolons":        semicolons,
		"tabs":              replace(clean, ",", "\t"),
		"sep line":          "sep=;\r\n" + semicolons,
		"CR":                replace(clean, "\n", "\r"),
		"UTF-16":            "\xff\xfe" + strings.Join(strings.Split(clean, ""), "\x00") + "\x00",
		"upper case":        strings.ToUpper(header) + replace(first+second, "open", "Open"),
		"header in words":   replace(clean, "p50_us", "P50 (µs)", "p99_us", "p99 us", "measure_s", "Measure [s]"),
		"title":             "Sweep of \"store\",,\n\nrun by,CI\n" + clean,
		"comments":          "# mode, product\n" + header + first + "# the \"second\" day, warm\n" + second,
		"separator rows":    header + "---,---\n" + first + ",,,,,,,,\n  \n" + second + ",,,,,,,,\n",
		"total":             clean + "Total,,35000,,,,,,\n",
		"concatenated":      "\ufeff" + header + first + "\ufeff" + header + second,
		"unnamed columns":   replace(clean, "\n", ",,\n"),
		"spaces and quotes": replace(clean, ",open", `, "open"`),
		"decimal commas":    replace(semicolons, ".", ","),
		"German thousands":  replace(semicolons, ".", ",", "10000", "10.000", "9997", "9.997", "1200", "1.200"),
		"English thousands": replace(clean, "10000", `"10,000"`, "9997.5", `"9,997.5"`, "1200", `"1,200"`),
		"spaced thousands":  replace(clean, "10000", "10 000", "25000", "25'000", "9997", "9\u202f997"),
		"units":             replace(clean, "10000", "10k", "24992", "24992/s", "620", "0.62 ms", "653", "653µs", ",30,", ",30 s,"),
		"floats":            header + replace(first, ",10\n", ",10.0\n") + second,
		"placeholders":      replace(clean, "burst\n", "burst,max_us\n", "10\n", "10,n/a\n"),
	} {
		if got, err := rowsOf(t, text); err != nil || got != want {
			t.Errorf("%s: %v\n got %s\nwant %s", name, err, got, want)
		}
	}
}

func TestAmbiguousVariants(t *testing.T) {
	for want, text := range map[string]string{
		`:2: offered "25,000": the comma may be`: header + replace(second, "25000", `"25,000"`),
		`:2: offered "25.000": the point may be`: replace(header+second, ",", ";", "25000", "25.000"),
		`:2: offered "10,000": the comma may be`: replace(clean, "10000", `"10,000"`, "653", `"653,5"`), // both decimal marks
		`:2: offered "10.000": the point may be`: replace(header+second, "25000", "10.000", "653", `"653,5"`),
		":2: 10 fields, but the header has 9":    header + replace(second, "25000", "25,000"),
		":1: a run above the header in line 2":   first + header + second,
		":2: offered is empty":                   header + replace(second, "25000", ""),
		":1: no column names":                    first + second,
		":3: no column p50_us:":                  "title\n\n" + replace(clean, "p50_us", "p50_ms"),
		`:4: p50_us "620 MB"`:                    "title\n\n" + replace(clean, "620", "620 MB"),
		`:3: mode ""`:                            header + first + replace(second, "open", ""),
		":3: product is #store, not store":       header + first + "#" + second,
		`product is a\nb, not store`:             header + first + replace(second, "store", "\"a\nb\""),
		":2: more than the limit of 16384":       header + strings.Repeat("1,", 20_000),
		"export it as text":                      "PK\x03\x04",
	} {
		if _, err := rowsOf(t, text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestInvisibleDifferences(t *testing.T) {
	if _, err := rowsOf(t, header+replace(first, "store", "caf\u00e9 1")+replace(second, "store", "cafe\u0301\u00a01")); err != nil {
		t.Error(err)
	}
}

// A verdict in lower case must not pass as VALID.
func TestEditedKeywordsAndCounts(t *testing.T) {
	const head = "product,mode,offered,achieved,p50_us,p99_us,dropped,measure_s,burst,bounds,verdict,jit,nodes,clients\np,open,1000,1000,5,9,0,10,1,"
	for cells, nodes := range map[string]string{
		"p99\u00a0at\u00a0most,INVALID\u00a0lag,cold,3.0,2.0":       "3",
		"P99  AT MOST,invalid lag,Cold,3 voting and 1 non-voting,2": "3 voting and 1 non-voting",
	} {
		l, err := ladder.ReadCSV(write(t, head+cells+"\n"))
		if err != nil {
			t.Fatal(err)
		}
		if r := l.Rows[0]; r.Bounds != "p99 at most" || r.Verdict != "INVALID lag" || !r.Cold() || r.Settings["nodes"] != nodes || r.Settings["clients"] != "2" {
			t.Errorf("%q: %+v", cells, r)
		}
	}
}

func TestVerdictCase(t *testing.T) {
	l, err := ladder.ReadCSV(write(t, replace(header+first, "burst\n", "burst,verdict,slo\n", "10\n", "10,Invalid lag,Missed\n")))
	if err != nil || fmt.Sprint(l.Rows[0].Invalid()) != "[lag]" || l.Rows[0].SLO != "missed" {
		t.Errorf("%+v, %v", l, err)
	}
}

func TestSizeLimit(t *testing.T) {
	path := write(t, clean)
	if err := os.Truncate(path, 64<<20+1); err != nil {
		t.Fatal(err)
	}
	if _, err := ladder.ReadCSV(path); err == nil || !strings.Contains(err.Error(), "limit of 64 MiB") {
		t.Error(err)
	}
}

func TestTextRoundTrip(t *testing.T) {
	for _, text := range []string{"=1+1", "'=1", "@A1", "+x", "-x", "'tis", `a,"b";c`, "a\nb", "#1", "total", "<b>|"} {
		path := filepath.Join(t.TempDir(), "a.csv")
		row := ladder.Row{Product: text, Mode: "open", Achieved: 10, P50US: 1, P99US: 2, MeasureS: 1, Record: text, Settings: map[string]string{"version": text}}
		for _, row.Offered = range []int64{10, 20} {
			if err := ladder.Append(path, row); err != nil {
				t.Fatal(err)
			}
		}
		if l, err := ladder.ReadCSV(path); err != nil || len(l.Rows) != 2 || l.Product != text || l.Rows[1].Record != text || l.Rows[1].Settings["version"] != text {
			t.Errorf("%q: %+v, %v", text, l, err)
		}
		data, _ := os.ReadFile(path)
		if strings.Contains(string(data), "\n=") || strings.Contains(string(data), ",=") {
			t.Errorf("a formula in\n%s", data)
		}
	}
}

// A plan resumes from a file that a release with fewer columns wrote, or that an
// editor saved with a byte order mark and CRLF.
func TestAppendKeepsTheLayout(t *testing.T) {
	path := write(t, "\ufeff"+replace(header+first, "burst\n", "burst,note,repeat,record\r\n", "10\n", "10,cold,1,a.json\r\n"))
	l, err := ladder.ReadCSV(path)
	if err != nil {
		t.Fatal(err)
	}
	row := l.Rows[0]
	row.Repeat, row.Record = 2, "b.json"
	if err := ladder.Append(path, row); err != nil {
		t.Fatal(err)
	}
	if data, _ := os.ReadFile(path); !strings.HasSuffix(string(data), "10,cold,1,a.json\n"+replace(first, "\n", ",,2,b.json\n")) {
		t.Errorf("%q", data)
	}
}

func TestFreeTextInGroups(t *testing.T) {
	for text, want := range map[string]string{
		"laptop":                     "label=laptop",
		"laptop; cores=4; on mains":  "cores=4; label=laptop, on mains",
		"label=laptop":               "label=laptop",
		"machine=EC2\u00a0c6i.large": "machine=EC2 c6i.large",
		"n/a":                        "",
	} {
		l, err := ladder.ReadCSV(write(t, replace(header+first, "burst\n", "burst,host,build\n", "10\n", "10,"+text+","+text+"\n")))
		if err != nil || l.Rows[0].Settings.Column("host") != want || l.Rows[0].Settings.Column("build") != want {
			t.Errorf("%q: %+v, %v", text, l.Rows, err)
		}
	}
}
