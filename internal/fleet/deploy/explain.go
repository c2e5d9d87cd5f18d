package deploy

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"raftrig/internal/system/exit"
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

// iamActionRE matches how AWS names a denied action of IAM, also where EC2 reports it.
var iamActionRE = regexp.MustCompile(`not authorized to perform: iam:|IAM (Role|Instance Profile).*(AccessDenied|InvalidClientTokenId|LimitExceeded)`)

// refusal is an error of the AWS account, which no retry overcomes.
type refusal struct{ error }

// shortage means that a zone, or the placement group in the first one, has no room for a host.
type shortage struct{ error }

// refusals has the advice for each, by a part of AWS's message.
var refusals = []struct{ says, advice string }{
	{"VcpuLimitExceeded", `in Service Quotas, raise "Running On-Demand Standard instances" in the fleet's region by the fleet's vCPUs (32 by default), or choose a smaller NODE_TYPE and CLIENT_TYPE`},
	{"InstanceLimitExceeded", "raise the account's limit on instances in Service Quotas"},
	{"not eligible for Free Tier", "upgrade the account from the free plan to the paid plan, in the Billing console"},
	{"PendingVerification", "deploy again when AWS has verified the account"},
	{"OptInRequired", "complete the account's sign-up for EC2, or subscribe to the image"},
	{"UnauthorizedOperation", "the account's policies may allow EC2 only in another region, or not to this profile: " + elsewhere},
	{"AuthFailure", "the region may not be enabled for this account, or the credentials are wrong: " + elsewhere},
}

const elsewhere = "give the AWS_REGION of a new fleet, unless terraform.tfvars has region or node_azs, or another AWS_PROFILE"

// explain makes one line of a diagnostic, in the words of AWS and terraform.
func (d diagnostic) explain() error {
	switch d.Summary {
	case "Invalid value for variable", "Resource precondition failed", "Resource postcondition failed":
		// The words are those of the terraform files.
		return exit.Usagef("%s", cmp.Or(firstParagraph(d.Detail), d.Summary))
	case "No valid credential sources found":
		return fmt.Errorf("%s: run aws configure or aws sso login, or set AWS_PROFILE; a profile of aws login requires credential_process (docs/ec2.md)", d.Summary)
	}
	line := apiErrorRE.ReplaceAllString(d.Summary, "")
	if first := firstParagraph(d.Detail); first != "" {
		line += ": " + first
	}
	if iamActionRE.MatchString(line) {
		return roleDenied{errors.New(oneLine(line))}
	}
	for _, known := range refusals {
		if strings.Contains(line, known.says) { // without the address, so that it is printed once for all hosts
			return refusal{fmt.Errorf("%s: %s", strings.TrimSuffix(oneLine(line), "."), known.advice)}
		}
	}
	if d.Address != "" {
		line = d.Address + ": " + line
	}
	if strings.Contains(line, "InsufficientInstanceCapacity") {
		return shortage{errors.New(oneLine(line))}
	}
	return fmt.Errorf("%s", cmp.Or(oneLine(line), "terraform failed without a word"))
}

func firstParagraph(s string) string {
	s, _, _ = strings.Cut(strings.TrimSpace(s), "\n\n")
	return oneLine(s)
}

func oneLine(s string) string { return strings.Join(strings.Fields(s), " ") }
