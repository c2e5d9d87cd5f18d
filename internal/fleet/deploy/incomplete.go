package deploy

import (
	"context"
	"errors"
	"fmt"
)

// incomplete returns the error of a Deploy whose apply has failed, and has left the state st. If the
// account does not allow a new fleet, repeating cannot complete it, so its hosts are removed. They are also
// removed after a shortage: a host that has started ties the placement group to hardware that may stay full.
func (r *Rig) incomplete(ctx context.Context, cause error, st *state, isNew bool) error {
	short := errors.As(cause, new(shortage))
	if short && isNew {
		cause = errors.Join(cause, errors.New("AWS lacks capacity: deploy again later, with another NODE_TYPE and CLIENT_TYPE, or with other node_azs in terraform.tfvars"))
	} else if short {
		cause = errors.Join(cause, errors.New("AWS lacks capacity, and a host in the first zone must fit into the placement group beside those that run: "+
			"if a later deploy fails too, run raftrig destroy, so that the next deploy places all hosts anew"))
	}
	if !isNew || !short && !errors.As(cause, new(refusal)) {
		return errors.Join(cause, fmt.Errorf("the fleet is incomplete, with %d billed hosts: raftrig deploy resumes, raftrig destroy removes it", len(st.instances("aws_instance"))))
	}
	fmt.Fprintln(r.Stderr, "deploy: AWS refuses a part of the fleet: removing the rest")
	if err := r.removeAll(ctx, st); err != nil {
		return errors.Join(cause, err)
	}
	return errors.Join(cause, r.store(nil), errors.New("no fleet was created, and nothing remains that costs money"))
}
