package openraft

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"raftrig/loadgen"
	"raftrig/loadgen/clustertest"
)

// A spare replaces the leader by way of a snapshot. Then it loses its log, which must not
// go unnoticed although it joined before its incarnation was known.
func TestReplaceLeader(t *testing.T) {
	native := product(t)
	for name, p := range map[string]clustertest.Product{"native": native, "common": common(native)} {
		t.Run(name, func(t *testing.T) {
			c := clustertest.New(t, p, slices.Concat(quick, []string{"--voters", "3", "--snapshot-every", "100", "--keep", "0"})...)
			c.Local.Hosts = append(c.Local.Hosts, c.Hosts[0]+"0")
			client := p.Client()
			sys, err := client.Open(t.Context(), c.Local.Hosts)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { sys.Close() })
			c.Sys = sys

			start := func(nodes ...int) {
				for _, n := range nodes {
					if err := c.Local.Start(n); err != nil {
						t.Fatal(err)
					}
				}
			}
			// settle waits until exactly these nodes vote and have the same state.
			settle := func(voters ...int) {
				t.Helper()
				c.Until(fmt.Sprint("voters ", voters), func() string {
					if client.Form != nil {
						loadgen.CapabilitiesOf(sys).Membership.MemberSetter.SetMembers(voters)
						ctx, cancel := context.WithTimeout(t.Context(), clustertest.Patience)
						defer cancel()
						if _, err := client.Form(ctx, sys, func(string) {}); err != nil {
							return err.Error()
						}
					}
					all := loadgen.Among(c.Status(), voters)
					for _, n := range all {
						if !slices.Equal(n.Voters, voters) || len(n.Learners) > 0 || n.Digest != all[0].Digest || !slices.Contains(voters, n.Leader) {
							return fmt.Sprintf("%+v", all)
						}
					}
					return ""
				})
			}
			change := func(change loadgen.Change, node int) {
				t.Helper()
				c.Until("a membership change", func() string {
					if err := loadgen.CapabilitiesOf(sys).Membership.Reconfigurer.ChangeMembers(t.Context(), change, node); err != nil {
						return err.Error()
					}
					return ""
				})
			}

			start(1, 2, 3)
			settle(1, 2, 3)
			end := c.Load(10, 64)
			c.Until("a compacted log", func() string {
				if i := slices.IndexFunc(c.Status()[:3], func(n loadgen.NodeStatus) bool { return n.First < 1000 }); i >= 0 {
					return fmt.Sprintf("node %d has its first entries", i+1)
				}
				return ""
			})
			change(loadgen.Join, 4)
			change(loadgen.Join, 4)
			start(4)
			c.Until("a learner with a snapshot", func() string {
				if n := c.Status()[3]; !slices.Equal(n.Learners, []int{4}) || n.SnapshotsInstalled == 0 {
					return fmt.Sprintf("%+v", n)
				}
				return ""
			})
			change(loadgen.Promote, 4)
			old := c.Leader()
			change(loadgen.Remove, old)
			rest := slices.DeleteFunc([]int{1, 2, 3, 4}, func(n int) bool { return n == old })
			tally := end()
			settle(rest...)
			change(loadgen.Remove, old)

			c.Kill(old)
			last := rest[2] // node 4, unless it was elected early
			c.Kill(last)
			start(last)
			settle(rest...)
			if err := tally.Audit(0, c.Status()[last-1].Count); err != nil {
				t.Error(err)
			}
		})
	}
}
