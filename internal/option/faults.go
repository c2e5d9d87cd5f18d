package option

const ownFaults = "COMMAND injects its own faults: omit FAULTS, or use the command faults"

var faultsRefusals = []Refusal{
	{Existing: true, Why: "faults cannot be injected into an existing cluster: omit FAULTS or ENDPOINTS"},
	{Commands: on("agree"), Why: "agree compares a closed loop with an open one, and a script requires an open loop: omit FAULTS"},
	{Commands: on("choose"), Why: ownFaults},
	{Commands: on("figures"), Unless: LONG, Why: ownFaults},
}
