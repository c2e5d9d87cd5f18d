package deploy

import (
	"context"
	"errors"
	"fmt"
	"os"
)

// roleVariable gives the first client the role of role.tf.
const roleVariable = "client_role"

// roleDenied is an error of credentials that may not create or pass an IAM role.
type roleDenied struct{ error }

// create applies an approved plan. Many profiles may use EC2 but not IAM, and the role only saves the
// price of a disk, so a fleet whose role is denied is completed without one.
func (r *Rig) create(ctx context.Context, plan, publicKey string) error {
	before, err := r.state()
	if err != nil {
		return err
	}
	err = r.apply(ctx, plan)
	denied, isDenied := errors.AsType[roleDenied](err)
	if !isDenied {
		return err
	}
	fmt.Fprintf(r.Stderr, "deploy: warning: continuing without an IAM role, so the first client only stops after its TTL, and its disk costs about 1.60 $ a month until raftrig destroy: %v\n", denied)
	return r.createWithoutRole(ctx, before, publicKey)
}

// createWithoutRole plans what the failed apply has left undone. The user has not seen that plan, so its losses need their own approval.
func (r *Rig) createWithoutRole(ctx context.Context, before *state, publicKey string) error {
	after, err := r.state()
	if err != nil {
		return err
	}
	rest := *r
	if after.instanceID(r.Replace) != before.instanceID(r.Replace) {
		rest.Replace = ""
	}
	p, file, err := rest.plan(ctx, publicKey, "-var="+roleVariable+"=false")
	if err != nil {
		return err
	}
	defer os.Remove(file)
	fmt.Fprintln(r.Stdout, p.summary())
	if len(p.losses()) > 0 {
		if err := r.agree(ctx, lossQuestion); err != nil {
			return err
		}
		if err := r.leave(ctx, true); err != nil {
			return err
		}
	}
	return r.apply(ctx, file)
}

// instanceID returns "" if the state has no host of that name.
func (st *state) instanceID(name string) string {
	for _, x := range st.instances("aws_instance") {
		if x.Index == name {
			return x.Attributes.ID
		}
	}
	return ""
}
