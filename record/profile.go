package record

import "cmp"

// Profile is the name of the server setting that selects Stock or Tuned settings.
const Profile = "profile"

// Profiles. A server that reports none is Tuned, unless it ran with STOCK=1.
const (
	Stock = "stock" // the product's defaults
	Tuned = "tuned" // with the departures that the product's README lists
	// Custom cannot be selected. The server has settings from a source that raftrig does not read.
	Custom = "custom"
)

// Frontend is the name of the server setting that selects the Native or Common front end.
const Frontend = "frontend"

// Front ends. A server that reports none is Native.
const (
	Native = "native" // the product's own protocol and client
	Common = "common" // the protocol and client of docs/frontend.md
)

const (
	profileName  = "server." + Profile
	frontendName = "server." + Frontend
	readFromName = "client.read-from"
	workloadName = "client.operations" // client.workload is a flag of braft's client
	leaderName   = "client.leader"
)

// implied values are left out of an Identity, so that records and CSV files from before
// these settings existed match current runs.
var implied = map[string]string{profileName: Tuned, frontendName: Native, readFromName: "leader", leaderName: "1", workloadName: "plain", applyName: "0"}

// normalize gives the profile and the front end their canonical form.
func (id Identity) normalize() {
	// Without STOCK=1, etcd always had a quota and the NATS stream a size limit.
	if id[profileName] == "" && (id["server.quota-backend-bytes"] == "0" && id["server.log-level"] == "info" || id["server.max_bytes"] == "-1") {
		id[profileName] = Stock
	}
	for name, value := range implied {
		if id[name] == value {
			delete(id, name)
		}
	}
}

// Profile returns Stock, Tuned or Custom, or each node's profile if they differ.
func (id Identity) Profile() string { return cmp.Or(id[profileName], Tuned) }

// Frontend returns Native or Common, or each node's front end if they differ.
func (id Identity) Frontend() string { return cmp.Or(id[frontendName], Native) }

// Profile is that of the run's Identity.
func (r *Run) Profile() string { return r.Identity().Profile() }

// Frontend is that of the run's Identity.
func (r *Run) Frontend() string { return r.Identity().Frontend() }
