package option

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestWhoseEnv(t *testing.T) {
	const app = "PORT=3000\nDB=shop\nDATABASE_URL=postgres://localhost/$DB\n"
	for _, c := range []struct {
		name, makefile, text, vars, says string
		foreign, writable                bool
	}{
		{"an application's", "", app, "[]", "ignoring PORT, because DB", true, false},
		{"an application's with a Makefile", "include tools.mk\n", app, "[]", "ignoring PORT", true, false},
		{"with our names", "", "MODE=production\nTRANSPORT=smtp\nCLUSTER=eu\nSHELL=/bin/zsh\nSECRET=x\n", "[]", "ignoring MODE, TRANSPORT, CLUSTER and SHELL", true, false},
		{"with another syntax", "", "PEM=\"-----\nabc def\n-----\"\nDEBUG\nKEY=${X}\nX=1\nX=2\n", "[]", "ignoring KEY", true, false},
		{"without our names", "", "HOST=0.0.0.0\nSECRET_TOKEN=x\n", "[]", "", true, true},
		{"the product's own variable", "", "MY_BATCH=8\nOTHER_THING=1\n", "[MY_BATCH=8]", "", true, true},
		{"only a port", "", "PORT=9000\n", "[PORT=9000]", "applying PORT", false, true},
		{"only a port in a checkout", "include mk/words.mk\n", "PORT=9000\n", "[PORT=9000]", "", false, true},
		{"own keys in a product's folder", "include $(R)/common.mk\n", "PORT=9000\nCXX_OPTIMIZE=-x\n", "[PORT=9000 CXX_OPTIMIZE=-x]", "applying PORT", false, true},
		{"marked", "", "\ufeff# raftrig\r\nPORT=9000\r\nCXX_OPTIMIZE=-x\r\n", "[PORT=9000 CXX_OPTIMIZE=-x]", "", false, true},
		{"with an option of ours", "", "PORT=9000\nDURABLE=synced\n", "[PORT=9000 DURABLE=synced]", "", false, true},
		{"with a value of ours", "", "CLUSTER=5\nMY_BATCH=8\n", "[CLUSTER=5 MY_BATCH=8]", "", false, true},
		{"a fleet with own keys", "", "NODE1=a\nSSH_USER=b\nMY_BATCH=8\n", "[NODE1=a SSH_USER=b MY_BATCH=8]", "", false, true},
		{"both in one", "", app + "DURABLE=synced\n", "[PORT=3000 DB=shop DURABLE=synced]", "applying PORT", false, true},
		{"without its prefix", "", "GROUPS=5\n", "[GROUPS=5]", "did you mean RAFT_GROUPS?", false, true},
		{"misspelt", "", "CLUSTR=5\n", "[CLUSTR=5]", "did you mean CLUSTER?", false, true},
		{"shared names and a typo", "", "CACERT=ca.pem\nTHREDS=8\n", "[CACERT=ca.pem THREDS=8]", "did you mean THREADS?", false, true},
		{"shared names and the product's variable", "", "SIZE=1k\nMY_BATCH=8\n", "[SIZE=1k MY_BATCH=8]", "applying SIZE", true, false},
		{"etcd's endpoints", "", "ENDPOINTS=a:2379\nTEAM_LABEL=x\n", "[ENDPOINTS=a:2379 TEAM_LABEL=x]", "", false, true},
		{"NATS endpoints", "", "ENDPOINTS=a:4222,b\nTEAM_LABEL=x\n", "[ENDPOINTS=a:4222,b TEAM_LABEL=x]", "", false, true},
		{"a number of keys", "", "KEYS=1M\nTEAM_LABEL=x\n", "[KEYS=1M TEAM_LABEL=x]", "", false, true},
		{"an application's endpoints and keys", "", "ENDPOINTS=a:23790\nKEYS=1f3a\nTEAM_LABEL=x\n", "[]", "ignoring ENDPOINTS and KEYS", true, false},
		{"a port and a host", "", "PORT=3000\nHOST=0.0.0.0\n", "[]", "ignoring PORT", true, false},
		{"a port and a database", "", "PORT=3000\nDATABASE_URL=$DB\n", "[]", "ignoring PORT", true, false},
		{"our option with a variable", "", "RATE=$R\n", "error", ".env:1: RATE: '$' is not expanded", false, true},
		{"the product's variable with one", "", "MY_BATCH=$B\n", "error", ".env:1: MY_BATCH: '$' is not expanded", true, false},
		{"no assignment", "", "RATE 500\n", "error", ".env:1: expected KEY=VALUE", false, true},
	} {
		dir := t.TempDir()
		path := filepath.Join(dir, ".env")
		for file, text := range map[string]string{path: c.text, filepath.Join(dir, "Makefile"): c.makefile} {
			if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		set, warnings, err := readFor(Product{Uses: []string{"MY_BATCH", "PORT"}}, path)
		got, says := fmt.Sprint(set.Written(EnvFile)), strings.Join(warnings, "\n")
		if err != nil {
			got, says = "error", err.Error()
		}
		if got != c.vars || !strings.Contains(says, c.says) || c.says == "" && says != "" {
			t.Errorf("%s: %s, %q; want %s, %q", c.name, got, says, c.vars, c.says)
		}
		if foreign, err := ForeignEnv(path), CheckEnvWritable(path); foreign != c.foreign || (err == nil) != c.writable {
			t.Errorf("%s: foreign: %v; rewriting it: %v", c.name, foreign, err)
		}
	}
}

func TestEnvDirectory(t *testing.T) {
	path := filepath.Join(t.TempDir(), ".env")
	if err := os.Mkdir(path, 0o755); err != nil {
		t.Fatal(err)
	}
	if set, warnings, err := readFor(Product{}, path); set.Written(EnvFile) != nil || warnings != nil || err != nil || !ForeignEnv(path) || CheckEnvWritable(path) == nil {
		t.Errorf("%v, %v, %v", set.Written(EnvFile), warnings, err)
	}
}
