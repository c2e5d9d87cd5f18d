package results

import "raftrig/record"

// RaftGroups describes those of a run, such as "8 Raft groups (3 active)". It is "" for one group.
func RaftGroups(id record.Identity) string {
	groups, active := id["client.raft_groups"], id["client.active_groups"]
	switch {
	case groups == "":
		return ""
	case active == "":
		return groups + " Raft groups"
	}
	return groups + " Raft groups (" + active + " active)"
}
