// Package diagnosis explains the symptoms of a run or a watch from what was observed.
//
// Package evidence measures, and defines the terms that are used here. This package judges: a rule
// is a function that takes the evidence and returns findings, each of which is a cause with its
// wording. Rules change nothing, and so share no state. docs/diagnosis.md defines the symptoms, the
// causes and their evidence for users.
//
// The function diagnose applies the rules in these steps:
//
//  1. Elections, lost members and other parts of the cluster that do not work are a symptom and its
//     cause at once. diagnosis.go lists their rules.
//  2. symptoms.go decides whether a user would notice anything in the latency. Without a symptom, no
//     cause is sought.
//  3. latency.go gives a queue the first resource that has evidence of its own, and tail.go names
//     what coincides with the late requests.
//  4. health.go decides whether enough was observed to call the absence of a symptom "none".
//
// The other files have the rules of one subject each, such as disk.go and network.go. A threshold is
// declared next to its rule, or in package evidence if several use it. One that is called empirical
// has no derivation, so rescore a blind trial after changing it; see internal/dev/detect/blind.
//
// Times are in seconds.
package diagnosis
