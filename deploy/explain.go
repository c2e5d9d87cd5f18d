package deploy

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
)

// diagnostic is an error or a warning of terraform.
type diagnostic struct {
	Severity string `json:"severity"`
	Summary  string `json:"summary"`
	Detail   string `json:"detail"`
	Address  string `json:"address"`
}

// apiErrorRE is what the AWS library puts around the words of an API.
var apiErrorRE = regexp.MustCompile(`operation error .*?, (?:.*api error )?`)

// explain makes one line of a diagnostic, in the words of AWS and terraform.
func (d diagnostic) explain() error {
	switch d.Summary {
	case "Invalid value for variable", "Resource precondition failed":
		// The words are those of variables.tf, hosts.tf and network.tf.
		return usagef("%s", cmp.Or(firstParagraph(d.Detail), d.Summary))
	case "No valid credential sources found":
		return fmt.Errorf("%s: run aws configure or aws sso login, or set AWS_PROFILE; a profile of aws login requires credential_process (docs/ec2.md)", d.Summary)
	}
	line := apiErrorRE.ReplaceAllString(d.Summary, "")
	if first := firstParagraph(d.Detail); first != "" {
		line += ": " + first
	}
	if d.Address != "" {
		line = d.Address + ": " + line
	}
	return fmt.Errorf("%s", cmp.Or(oneLine(line), "terraform failed without a word"))
}

func firstParagraph(s string) string {
	s, _, _ = strings.Cut(strings.TrimSpace(s), "\n\n")
	return oneLine(s)
}

func oneLine(s string) string { return strings.Join(strings.Fields(s), " ") }
