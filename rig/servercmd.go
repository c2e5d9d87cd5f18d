package rig

import (
	"path/filepath"
	"regexp"
	"strings"

	launch "raftrig/internal/host/started"
	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/rig/internal/describe"
)

var assignmentRE = regexp.MustCompile(`^[A-Za-z_][\w.-]*=`)

// splitCommand separates the leading assignments from the program and its arguments.
func splitCommand(words []string) (assignments, argv []string) {
	for len(words) > 0 && assignmentRE.MatchString(words[0]) {
		assignments, words = append(assignments, words[0]), words[1:]
	}
	if len(words) > 0 && words[0] == "exec" { // no shell stays in between anyway
		words = words[1:]
	}
	return assignments, words
}

// moveEnvironment moves a command's assignments into the setup, which other users cannot read, and
// returns the rest.
func moveEnvironment(server []string, setup *launch.Setup, root string) []string {
	assignments, argv := splitCommand(server)
	for _, assignment := range assignments {
		name, value, _ := strings.Cut(assignment, "=")
		if rest, ok := strings.CutPrefix(value, root); ok && (rest == "" || rest[0] == '/') { // each host has its own root
			value = "{root}" + rest
		}
		if name+"=" == describe.WorkdirPrefix {
			setup.Workdir = value
		} else {
			setup.Env = append(setup.Env, name+"="+value)
		}
	}
	return argv
}

// checkServerCommand refuses a SERVER_CMD that only a shell could run, and a wrong environment.
func checkServerCommand(folder string, server describe.Server) error {
	if mistake := commandMistake(server); mistake != "" {
		return exit.Usagef("%s/Makefile: %s", filepath.Base(folder), mistake)
	}
	return nil
}

func commandMistake(server describe.Server) string {
	if text := server.Unsplittable; text != "" {
		return "SERVER_CMD: " + shellMistake(text)
	}
	for _, word := range server.Env {
		if name, _, _ := strings.Cut(word, "="); !assignmentRE.MatchString(strings.TrimPrefix(word, "SERVER_ENV.")) {
			return name + ": a variable's name must follow the dot, as in SERVER_ENV.LOG_LEVEL = info"
		}
	}
	assignments, argv := splitCommand(server.Command)
	if assignments != nil && len(argv) == 0 {
		return "SERVER_CMD: it names no program: add $(SERVER_BIN) and its arguments"
	}
	for _, assignment := range assignments {
		if dir, ok := strings.CutPrefix(assignment, describe.WorkdirPrefix); ok && strings.IndexAny(dir, "/~{") != 0 {
			return "SERVER_WORKDIR: expected {data}, a folder in it or an absolute path, as in SERVER_WORKDIR = {data}"
		}
		if name, value, _ := strings.Cut(assignment, "="); option.IsRuntimeVariable(name) {
			if _, err := option.Lookup(option.ServerEnv + name).Parse(value); err != nil {
				return err.Error()
			}
		}
	}
	return ""
}

var (
	quotedRE   = regexp.MustCompile(`\\.|'[^']*'|"(\\.|[^"\\])*"`)
	operatorRE = regexp.MustCompile(`&&|\|\||&?>|[&|;<]`)
)

// shellMistake explains why the shell did not accept a command as a list of words. It quotes only
// the operator, because the command may hold a secret.
func shellMistake(command string) string {
	unquoted := strings.ReplaceAll(quotedRE.ReplaceAllString(command, ""), "2>&1", "")
	switch operator := operatorRE.FindString(unquoted); operator {
	case "&":
		return "remove the &: raftrig itself keeps the server running in the background"
	case ">", "&>", "|":
		return "remove the " + operator + " and its target: raftrig keeps the server's output, and the command logs shows it"
	case "<":
		return "remove the < and its file: a server gets no input"
	case "&&", "||", ";":
		return "it must be one command, without " + operator + ": set SERVER_WORKDIR instead of cd, and INIT_CMD or JOIN_CMD to form the cluster"
	}
	return "the shell cannot split it into words: close each quote, and quote arguments with parentheses"
}
