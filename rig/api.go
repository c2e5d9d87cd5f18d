package rig

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"raftrig/internal/load/httpapi"
	"raftrig/internal/option"
	"raftrig/internal/text/typed"
)

// declarations are the variables of a description that are not about its API.
var declarations = []string{"SERVER_CMD", "SERVER_PROGRAM", option.ServerConfig, "DURABILITIES", "SERVER_ELECTION_TIMEOUT", "PRE_VOTE", "FAULTS_RATE", "UNSUPPORTED"}

// checkDescription refuses a Makefile whose description of an HTTP server is wrong.
func (c *call) checkDescription() error {
	if !c.describesHTTP() {
		return nil
	}
	if err := c.descriptionMistake(); err != nil {
		return usagef("%s/Makefile: %v", filepath.Base(c.Folder), err)
	}
	return nil
}

func (c *call) descriptionMistake() error {
	for i, name := range c.uses {
		unused := slices.Index(c.uses, name) == i && !slices.Contains(c.uses[i+1:], name) && option.Lookup(name) == nil
		if near := typed.Nearest(name, declarations); unused && near != "" && !slices.Contains(c.uses, near) {
			return fmt.Errorf("%s: unknown variable: did you mean %s?", name, near)
		}
	}
	switch {
	case c.builtIn():
		return fmt.Errorf("PRODUCT: %s is a built-in product: choose another name", c.Name)
	case c.word("early-command") != "":
		return errors.New("SERVER_CMD: set it with = instead of :=, because $(SERVER_BIN) and $(data) are defined later")
	}
	variables, _ := httpapi.SplitArgs(c.fields["client-flags"])
	_, err := httpapi.Parse(variables)
	return err
}
