package rig

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"raftrig/rig/internal/describe"
)

// nodeData says where the nodes of one start keep their data. Its paths have fleet's placeholders.
type nodeData struct {
	// command is the servers' command with these folders.
	command []string
	// folder is the data folder that the description names, with the suffix of a fresh cluster.
	folder string
	// managed is the value of {data} for an unmodified server that is told of it, and otherwise empty.
	// The host creates that folder.
	managed string
	// temporary are the folders that exist only for a fresh cluster, and that are removed with it.
	temporary []string
}

// newNodeData places the data of a cluster. A fresh cluster has a suffix, which every data folder in
// the servers' command gets, so that the data of other starts is not touched.
func newNodeData(desc *describe.Description, config template, suffix string) nodeData {
	usual := desc.Server.Data
	n := nodeData{command: slices.Clone(desc.Server.Command), folder: usual + suffix}
	if managesData(desc, config) {
		n.managed = cmp.Or(desc.Config.Data, n.folder)
	}
	switch {
	case suffix == "":
	case strings.HasSuffix(n.managed, suffix):
		mention := mentionRE(usual)
		for i, word := range n.command {
			n.command[i] = mention.ReplaceAllString(word, "${1}"+suffix+"${2}")
		}
		n.temporary = []string{n.managed}
	default:
		n.renameArguments(usual, suffix, hooksOf(desc).changesStart())
	}
	return n
}

// renameArguments adds the suffix to each argument that is the usual data folder. A server whose
// data is in {dir} itself gets a subfolder, unless a hook may have prepared {dir} for it.
func (n *nodeData) renameArguments(usual, suffix string, dirPrepared bool) {
	for i, word := range n.command {
		value := word[strings.Index(word, "=")+1:] // of --flag=value, or the whole word
		switch {
		case word == usual || value == usual:
			n.command[i] += suffix
			n.temporary = append(n.temporary, usual+suffix)
		case value == "{dir}" && !dirPrepared:
			n.command[i] += "/data" + suffix
			n.temporary = append(n.temporary, "{dir}/data"+suffix)
		}
	}
}

// onDisk returns the data folder, or "" if the servers are not given it because their log is in memory.
func (n nodeData) onDisk() string {
	passed := slices.ContainsFunc(n.command, func(word string) bool { return word == n.folder || strings.HasSuffix(word, "="+n.folder) })
	if passed || n.managed == n.folder {
		return n.folder
	}
	return ""
}

// managesData reports whether an unmodified server is told of its data folder.
func managesData(desc *describe.Description, config template) bool {
	server := desc.Server
	return desc.Unmodified() &&
		(config.uses("data") || server.Mentions("{data}") || mentionRE(server.Data).MatchString(strings.Join(server.Command, " ")))
}

// mentionRE matches a folder anywhere in a word, and the character after it.
func mentionRE(folder string) *regexp.Regexp {
	return regexp.MustCompile(`(` + regexp.QuoteMeta(strings.ToValidUTF8(folder, "\uFFFD")) + `)($|[^\w.-])`)
}
