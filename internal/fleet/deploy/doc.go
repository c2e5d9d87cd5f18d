// Package deploy makes a fleet on EC2: nodes and hosts for the load, by the
// terraform files in deploy/, and the inventory (.env) that leads to them.
//
// Terraform's state describes a fleet, and .fleets.json has its folder and the options
// that it was given. A state may be of a fleet that is half made, and then the next
// Deploy completes it. .env names the hosts only while they are usable: Deploy
// and Destroy remove them before they change anything, and Deploy writes them when
// all are up. The user's own lines stay.
//
// Terraform is run by its own command. Its plans, states and messages are read
// as JSON, so that an error of AWS becomes one line that says what to do.
//
// The image is Canonical's newest in the region's partition, unless ami_id names one. The glibc of such
// an image is unknown, so it is checked when a server is copied. An upgrade of raftrig replaces no
// host: a fleet keeps its Ubuntu release and its names, and a host keeps the scripts and the shutdown
// behavior of its first boot until REPLACE recreates it. The AWS account and region must be those of the state, because terraform would
// otherwise forget the hosts.
//
// The tests require root. They run terraform against moto, whose instances are local namespaces with a
// real sshd.
//
// # Region
//
// Terraform selects the region and the zones (zones.tf). This package passes the profile's region for a
// new fleet, and the state's region and zones for an existing one. Both override only defaults.
//
// # Hosts
//
// user_data.sh and boot.sh set up the hosts. Records use zone IDs such as use1-az4, because names
// differ between accounts. Before spending anything, Deploy checks the credentials, the ssh key,
// that braft's server links and outlasts a short load, and whether the servers suit the hosts' architecture and glibc.
package deploy
