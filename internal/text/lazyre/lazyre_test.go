package lazyre

import (
	"os"
	"testing"
)

func panics(f func()) (did bool) {
	defer func() { did = recover() != nil }()
	f()
	return false
}

func TestOnlyTestsCompileAtOnce(t *testing.T) {
	defer func(name string) { os.Args[0] = name }(os.Args[0])
	if os.Args[0] = "record.test"; !panics(func() { New("(") }) {
		t.Error("a test has accepted a bad pattern")
	}
	os.Args[0] = "raftrig"
	if bad := New("("); !panics(func() { bad.MatchString("") }) || New(`\d+`).FindString("p99") != "99" {
		t.Error("the first use did not compile the pattern")
	}
}
