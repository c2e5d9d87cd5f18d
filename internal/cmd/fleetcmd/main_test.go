package fleetcmd

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"raftrig/internal/fleet"
	"raftrig/internal/host/inventory"
	"raftrig/internal/host/netem"
	"raftrig/internal/system/capability"
	"raftrig/internal/testkit/keep"
)

func TestMain(m *testing.M) {
	testscript.Main(m, map[string]func(){"fleet": Main, "request": request, "server": server})
}

// server is what the scripts start: server MODE ADDR.
func server() {
	// Whatever happens to the test, its servers do not stay.
	time.AfterFunc(2*time.Minute, func() { os.Exit(99) })
	if os.Args[1] == "stubborn" {
		signal.Ignore(syscall.SIGTERM)
	}
	if _, err := net.Listen("tcp", os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(3)
	}
	fmt.Println("serving", os.Args[2], os.Getenv("WHO"))
	select {}
}

func TestScripts(t *testing.T) {
	netns := fmt.Sprintf("fleet%d", os.Getpid())
	t.Cleanup(keep.Files(t))
	testscript.Run(t, testscript.Params{
		WorkdirRoot: t.TempDir(),
		Dir:         "testdata",
		Condition: func(cond string) (bool, error) {
			switch cond {
			case "netns":
				return capability.Self.Missing(capability.Root, capability.Network) == nil, nil
			}
			return false, fmt.Errorf("no condition %q", cond)
		},
		Setup: func(env *testscript.Env) error {
			hosts := append(inventory.Default().Hosts(), "127.0.0.10", "127.0.0.14", "127.0.0.15")
			ports, err := fleet.FreePorts(2, hosts...)
			if err != nil {
				return err
			}
			env.Setenv("RAFT_PORT", strconv.Itoa(ports[1]))
			env.Setenv("NETNS", netns)
			env.Setenv("GORACE", "atexit_sleep_ms=0") // or each command takes a second to end
			env.Setenv("PORT", strconv.Itoa(ports[0]))
			env.Defer(func() {
				n := netem.Netns{Prefix: netns, Dir: filepath.Join(env.WorkDir, "run", "netns", netns)}
				if _, err := os.Stat(n.Dir); err == nil {
					if _, err := n.Down(context.Background()); err != nil {
						t.Errorf("clean up: %v", err)
					}
				}
				dirs, _ := filepath.Glob(filepath.Join(env.WorkDir, "run", "*", "*.lock"))
				for _, dir := range dirs {
					dir = filepath.Dir(dir)
					f, err := fleet.Open(inventory.Default(), env.WorkDir, dir)
					if err == nil {
						_, err = f.Stop(context.Background(), 10*time.Millisecond)
					}
					if err != nil {
						t.Errorf("clean up: %v", err)
					}
				}
			})
			return nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			// occupy ADDR holds a TCP port until the script's end.
			"occupy": func(ts *testscript.TestScript, neg bool, args []string) {
				l, err := net.Listen("tcp", args[0])
				ts.Check(err)
				ts.Defer(func() { l.Close() })
			},
			// hashiraft puts a product's server and client into bin/.
			"hashiraft": func(ts *testscript.TestScript, neg bool, args []string) {
				ts.Check(os.MkdirAll(ts.MkAbs("bin"), 0o755))
				for _, part := range []string{"server", "client"} {
					if out, err := exec.Command("make", "-s", "-C", "../../..", "bin/hashiraft-"+part).CombinedOutput(); err != nil {
						ts.Fatalf("%v: %s", err, out)
					}
					built, err := filepath.Abs("../../../bin/hashiraft-" + part)
					ts.Check(err)
					ts.Check(os.Symlink(built, ts.MkAbs("bin/hashiraft-"+part)))
				}
			},
		},
	})
}
