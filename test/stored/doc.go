// Package stored tests that what users have stored still opens: records, CSV files and plans,
// journals, tuning results, saved searches, node data, .env files, terraform's state, server
// descriptions and SERVER_CONFIG files. It also pins the JSON keys and the common front end's protocol.
//
// Each folder of testdata is named after the commit of a release. Its files were written by that
// release's programs, or are inputs that they accepted. Never edit one to make a test pass. The
// tests need neither git history nor the network.
//
// 88d88e6 and 94dcb75d are commits between releases. The latter is the first with several Raft groups.
//
// defb9d82 is one too. It has saved results in the format of dfc7e2f6, whose charts were data of each feature. Its
// commands ran on the simulated products of the tests in internal/study/commands.
//
// The programs of 1ecc5123 were built with a later go.mod and go.sum, which select hashicorp/raft
// 1.7.2 instead of that release's 1.8.0. Its results and node data therefore come from 1.7.2, while
// its figures are the published ones.
package stored
