package deploy

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// location is the AWS account and region of a fleet.
type location struct {
	Account string `json:"account"`
	Region  string `json:"region"`
}

// location reads the ARNs of the state's resources. It is zero without any.
func (st *state) location() location {
	for _, r := range st.Resources {
		for _, x := range r.Instances {
			// arn:PARTITION:SERVICE:REGION:ACCOUNT:RESOURCE
			if f := strings.Split(x.Attributes.ARN, ":"); r.Mode == "managed" && len(f) >= 6 && f[3] != "" && f[4] != "" {
				return location{Account: f[4], Region: f[3]}
			}
		}
	}
	return location{}
}

// arguments make the provider refuse any other location; see versions.tf.
func (l location) arguments() []string {
	if l == (location{}) {
		return nil
	}
	text, _ := json.Marshal(l) // two strings
	return []string{"-var=deployed=" + string(text)}
}

// errElsewhere says that terraform refused to start and left the state alone.
var errElsewhere = errors.New("nothing was changed")

var notAllowedRE = regexp.MustCompile(`account ID not allowed: ([0-9]+)`)

// explain turns the provider's refusal into advice, and returns other errors as they are.
func (l location) explain(err error) error {
	m := notAllowedRE.FindStringSubmatch(fmt.Sprint(err))
	switch {
	case m == nil:
		return err
	case m[1] == l.Account:
		return fmt.Errorf("%w: the fleet is in region %s: set region = %[2]q in terraform.tfvars, or remove that setting", errElsewhere, l.Region)
	}
	return fmt.Errorf("%w: the fleet is in AWS account %s, but the credentials are for %s: set the AWS_PROFILE that deployed it", errElsewhere, l.Account, m[1])
}
