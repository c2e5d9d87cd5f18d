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
	err := r.apply(ctx, plan)
	denied, isDenied := errors.AsType[roleDenied](err)
	if !isDenied {
		return err
	}
	fmt.Fprintf(r.Stderr, "deploy: warning: continuing without an IAM role, so the first client only stops after its TTL, and its disk costs about 1.60 $ a month until raftrig destroy: %v\n", denied)
	if _, plan, err = r.plan(ctx, publicKey, "-var="+roleVariable+"=false"); err != nil {
		return err
	}
	defer os.Remove(plan)
	return r.apply(ctx, plan)
}
