package rig

import (
	"errors"
	"fmt"
	"path/filepath"

	"raftrig/internal/httpclient/httpapi"
	"raftrig/internal/system/exit"
)

// checkDescription refuses a Makefile whose description of an HTTP server is wrong.
func (c *call) checkDescription() error {
	if err := c.checkLines(); err != nil || !c.desc.HTTP {
		return err
	}
	if err := c.descriptionMistake(); err != nil {
		return exit.Usagef("%s/Makefile: %v", filepath.Base(c.Folder), err)
	}
	return nil
}

func (c *call) descriptionMistake() error {
	switch {
	case c.builtIn():
		return fmt.Errorf("PRODUCT: %s is a built-in product: choose another name", c.Name)
	case c.desc.Server.ExpandedEarly:
		return errors.New("SERVER_CMD: set it with = instead of :=, because $(SERVER_BIN) and $(data) are defined later")
	}
	variables, _ := httpapi.SplitArgs(c.desc.Client.Flags)
	_, err := httpapi.Parse(variables)
	return err
}
