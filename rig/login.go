package rig

import (
	"cmp"

	"raftrig/internal/option"
	"raftrig/internal/text/secret"
)

// checkLogin refuses a login in ENDPOINTS or in place of LOGIN's file, before a plan retries it
// or a message quotes it.
func (c *call) checkLogin() error {
	if !option.Lookup("LOGIN").Of(c.Name) {
		return nil
	}
	err := secret.CheckEndpoints(c.value("ENDPOINTS"))
	if file, _ := option.Lookup("LOGIN").Parse(c.value("LOGIN")); file != "" {
		err = cmp.Or(err, secret.CheckLogin(c.fromRoot(file)))
	}
	if err != nil {
		return UsageError{err}
	}
	return nil
}
