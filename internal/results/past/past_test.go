package past

import (
	"strings"
	"testing"
)

func TestParseMatch(t *testing.T) {
	for text, want := range map[string]string{
		``:                               ``,
		`job=etcd`:                       `job="etcd"`,
		` { job = 'a b', pod=~"e.*,x" }`: `job="a b",pod=~"e.*,x"`,
		`instance!=10.0.0.1:2379,a="\""`: `instance!="10.0.0.1:2379",a="\""`,
		`etcd`:                           "error",
		`job=`:                           "error",
		`job=~"("`:                       "error",
		`__name__="up"`:                  "error",
		`job="a"} or up{job="b"`:         "error",
	} {
		got, err := ParseMatch(text)
		if err != nil {
			got = "error"
		}
		if got != want {
			t.Errorf("%s: %s, want %s", text, got, want)
		}
	}
}

func FuzzParseMatch(f *testing.F) {
	f.Add(`{job='a"b',x=~"\\d+",y!=z}`)
	f.Fuzz(func(t *testing.T, text string) {
		if once, err := ParseMatch(text); err == nil {
			if twice, err := ParseMatch(once); twice != once {
				t.Errorf("%q became %q, and then %q (%v)", text, once, twice, err)
			}
		}
	})
}

func TestParseURL(t *testing.T) {
	for text, want := range map[string]string{
		"prom:9090": "http://prom:9090", "https://a/prometheus/": "https://a/prometheus",
		"http://me:hunter2@a": "", "me:hunter2@a": "", "http://a/?token=hunter2": "", "ftp://a": "", "http://": "", "http://a:hunter2": "",
	} {
		if got, err := ParseURL(text); got != want || (err != nil) != (want == "") || err != nil && strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: %q, %v", text, got, err)
		}
	}
}
