package record

// Proof says whether the answers of a run can be those of a correct system.
type Proof struct {
	// State is "held", "violated" or "unchecked"; Text says what was checked, what is
	// wrong, or why nothing was checked.
	State string `json:"state"`
	Text  string `json:"text"`
	// Operations on Keys of the run's keys were checked.
	Operations int `json:"operations,omitempty"`
	Keys       int `json:"keys,omitempty"`
	// Lost is how many acknowledged writes the node lacks that lacks most of them.
	Lost uint64 `json:"lost,omitempty"`

	// Writes, Replicas and History are the three checked properties: acknowledged writes
	// are present, replicas are equal, and the history is linearizable. Older records
	// lack them.
	Writes   Property `json:"writes,omitzero"`
	Replicas Property `json:"replicas,omitzero"`
	History  Property `json:"history,omitzero"`
	// Watches and Leases are checked only for a workload that uses them.
	Watches Property `json:"watches,omitzero"`
	Leases  Property `json:"leases,omitzero"`
	// Members says whether each node lists the voters that the acknowledged changes lead to. Only
	// a run that changed the members has it.
	Members Property `json:"members,omitzero"`

	// Serves, KeepsLeader and Recovers are the liveness properties of a fault run: a connected
	// majority serves requests, a returning follower does not depose a healthy leader, and no
	// node crashes or fails to return. They do not affect State.
	Serves      Property `json:"serves,omitzero"`
	KeepsLeader Property `json:"keeps_leader,omitzero"`
	Recovers    Property `json:"recovers,omitzero"`

	// Remark describes terms that Raft rules out, such as one with two leaders. It does not affect
	// State, because the status may be what is wrong.
	Remark string `json:"remark,omitempty"`

	// Staleness is nil without local reads, and in older records.
	Staleness *Staleness `json:"staleness,omitempty"`
}

// Property is the result of one part of the safety check.
type Property struct {
	// Result is Passed, Failed or NotChecked. Text gives the coverage, the violation, or
	// the reason for not checking.
	Result string `json:"result"`
	Text   string `json:"text"`
	// Inapplicable means that the result is NotChecked because there is nothing to check, such as
	// the replicas of a single node. Only such a property does not prevent the state Held.
	Inapplicable bool `json:"inapplicable,omitempty"`
	// Code identifies what Text reports, where a program has to tell findings apart.
	Code string `json:"code,omitempty"`
}

// Results of a Property.
const (
	Passed     = "passed"
	Failed     = "failed"
	NotChecked = "not checked"
)

// Stall is a period in which a node did not take part in a run without a fault script.
type Stall struct {
	// Kind is Unresponsive or NotApplying.
	Kind string `json:"kind"`
	// AtS is when it was first seen. Nodes are polled, so the duration is only known to
	// lie between MinS and MaxS.
	AtS  float64 `json:"at_s"`
	MinS float64 `json:"min_s"`
	MaxS float64 `json:"max_s"`
	// Open means that the stall had not ended when the run did.
	Open bool `json:"open,omitempty"`
}

// Kinds of a Stall.
const (
	Unresponsive = "unresponsive"
	NotApplying  = "not applying"
)

// States of a Proof.
const (
	Held      = "held"
	Violated  = "violated"
	Unchecked = "unchecked"
)
