package makefile

import (
	"fmt"
	"strings"
	"testing"

	"raftrig/internal/text/secret"
)

var format = Format{
	Names:         []string{"PRODUCT", "PORT", "SERVER_CMD", "SERVER_CONFIG", "PRE_VOTE", "HTTP_CONNECTIONS", "HTTP_READ.local", "HTTP_INIT", "STATUS_TERM"},
	Families:      []string{"HTTP_HEADER", "SERVER_ENV"},
	UsedElsewhere: func(name string) bool { return name == "up" || name == "SERVER_BIN" },
}

var mistakes = map[string]string{
	"HTTP_CONNECTIONS: 2":                          "set HTTP_CONNECTIONS with :=",
	"HTTP_CONNECTIONS 2":                           "set HTTP_CONNECTIONS with :=",
	"PORT: 80\nA = $(PORT)":                        "set PORT with :=",
	"pre-vote: true":                               "set PRE_VOTE with :=",
	"HTTP_HEADER.A: hunter2":                       "set HTTP_HEADER.A with :=",
	"http_connections := 2":                        "did you mean HTTP_CONNECTIONS?",
	"pre_vote = 1 # pre_vote":                      "did you mean PRE_VOTE?",
	"PREVOTE ?= \\\n 1":                            "did you mean PRE_VOTE?",
	"http_read.local := GET /":                     "did you mean HTTP_READ.local?",
	"HTTP_HEADER_X-Token := hunter2":               "did you mean HTTP_HEADER.X-Token?",
	"HTTP_HAEDER.A := hunter2":                     "did you mean HTTP_HEADER.A?",
	"server_env.LOG := info":                       "did you mean SERVER_ENV.LOG?",
	"SERVER_ENV := LOG=info":                       "did you mean SERVER_ENV.NAME?",
	`PRODUCT := "mock" # a name`:                   "quotes",
	"HTTP_HEADER.A := 'hunter2'":                   "quotes",
	"HTTP_HEADER.A := hunter2#1":                   `write \#`,
	"TOKEN := hunter2#1\nHTTP_HEADER.A = $(TOKEN)": `write \#`,
	"STATUS_TERM := .terms.#":                      `write \#`,
	"SERVER_ENV.A := hunter2$1":                    "write $$",
	"SERVER_CMD = server $PORT":                    "$(NAME)",
}

func TestMistakes(t *testing.T) {
	for text, want := range mistakes {
		name := strings.TrimSuffix(strings.Fields(text)[0], ":")
		for _, form := range []string{"\n" + text, "\ufeff# é\r\n  " + strings.ReplaceAll(text, "\n", "\r\n") + "\r\n", "A = 1\n\t" + text} {
			got := fmt.Sprint(Parse(form).Check(format))
			if !strings.HasPrefix(got, "2: "+name+" ") || !strings.Contains(got, want) || strings.Contains(got, "hunter2") || (secret.Filter{}).Hide(got) != got {
				t.Errorf("%q: %s, want %s", form, got, want)
			}
		}
	}
}

func TestValidLines(t *testing.T) {
	for _, text := range []string{
		"pre_vote := 1\nSERVER_CMD = a ${pre_vote}", "pre_vote := 1\nifdef pre_vote\nendif", "pre_vote := 1\nA = $(pre_$(B))",
		"export pre_vote := 1", "pre_vote := 1\nexport pre_vote", "export\npre_vote := 1", "export PORT", "PORT := 80#comment\nPORT2 := 81",
		"SERVER_BIN = a", "HTTP_PORT := 80", "HTTP_HEADER_SIZE := 1\nA = $(HTTP_HEADER_SIZE)", "HTTP_READ.strong := a",
		"server-config: a.in\n\n\tcp a.in a", "server-config: a ; cp a b", "server-config: up", "port: a\na:\n\t:", ".PHONY: ports\nports: a",
		"a:\n\tpre_vote=1 PORT=\"1\" b", "a b:\nifdef C\n\tpre_vote=1 d\nendif", "$(A):\n\tpre_vote=1 b", "a: PORT = 1",
		"define yaml\npre_vote: true\nendef", "# a \\\npre_vote: 1",
		`SERVER_CMD = "$(SERVER_BIN)"`, "SERVER_CMD = a $(foreach p,1 2,$p) $$HOME", `HTTP_HEADER.If-Match := "a"`, `HTTP_HEADER.A := $(strip "a")`,
		`HTTP_HEADER.A := a\#1 # comment`, "HTTP_HEADER.A := $(shell grep -v ^# token)",
	} {
		if err := Parse(text).Check(format); err != nil {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func FuzzCheck(f *testing.F) {
	for text := range mistakes {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if err := Parse(text).Check(format); err != nil && strings.ContainsAny(err.Error(), "\r\n\x1b") {
			t.Errorf("%q", err)
		}
	})
}
