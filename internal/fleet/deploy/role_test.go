package deploy

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"raftrig/internal/testkit/short"
)

// TestTerminateScript runs it with the real curl, against a metadata service and an EC2 on loopback.
func TestTerminateScript(t *testing.T) {
	if _, err := exec.LookPath("curl"); err != nil {
		t.Skip("curl is not on the PATH")
	}
	short.Input(t, scripts)
	for role, want := range map[string]string{
		"":       `^$`,
		"client": `^AWS4-HMAC-SHA256 Credential=KEY/\d{8}/eu-west-1/ec2/aws4_request,.* a/b\+c= Action=TerminateInstances&InstanceId.1=i-1&Version=2016-11-15$`,
	} {
		metadata := map[string]string{
			"instance-id": "i-1", "placement/region": "eu-west-1", "services/domain": "example", "iam/security-credentials/": role,
			"iam/security-credentials/client": "{\n  \"AccessKeyId\" : \"KEY\",\n  \"SecretAccessKey\" : \"SECRET\",\n  \"Token\" : \"a/b+c=\"\n}",
		}
		calls := make(chan string, 1)
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch value := metadata[strings.TrimPrefix(r.URL.Path, "/latest/meta-data/")]; {
			case r.Method == http.MethodPut && r.URL.Path == "/latest/api/token":
				fmt.Fprint(w, "session")
			case r.Method == http.MethodPost:
				body, _ := io.ReadAll(r.Body)
				calls <- fmt.Sprintf("%s %s %s", r.Header.Get("Authorization"), r.Header.Get("X-Amz-Security-Token"), body)
			case value != "" && r.Header.Get("X-aws-ec2-metadata-token") == "session":
				fmt.Fprint(w, value)
			default:
				http.NotFound(w, r)
			}
		}))
		cmd := exec.Command("bash", scripts+"terminate.sh")
		cmd.Env = append(os.Environ(), "RAFTRIG_METADATA="+server.URL, "RAFTRIG_EC2="+server.URL)
		out, err := cmd.CombinedOutput()
		server.Close()
		close(calls)
		if call := <-calls; (err == nil) != (role != "") || !regexp.MustCompile(want).MatchString(call) {
			t.Errorf("with role %q it called %q: %v: %s", role, call, err, out)
		}
	}
}

func TestDeniedRoleIsRecognized(t *testing.T) {
	for summary, want := range map[string]bool{
		"creating IAM Role (raftrig-1): operation error IAM: CreateRole, api error AccessDenied: no":                                    true,
		"creating EC2 Instance: api error UnauthorizedOperation: User: u is not authorized to perform: iam:PassRole on resource: r":     true,
		"creating EC2 Instance: api error UnauthorizedOperation: User: u is not authorized to perform: ec2:RunInstances on resource: r": false,
	} {
		if err := (diagnostic{Summary: summary}).explain(); errors.As(err, new(roleDenied)) != want {
			t.Errorf("%T: %[1]v", err)
		}
	}
}

func TestPlanWithoutRoleNeedsApproval(t *testing.T) {
	const stateWith = `{"version": 4, "resources": [{"mode": "managed", "type": "aws_instance", "instances": [{"index_key": "node2", "attributes": {"id": %q}}]}]}`
	for _, c := range []struct {
		name, idAfter, answer string
		asks, applies         bool
	}{
		{"already replaced", "i-new", "", false, true},
		{"approved", "i-old", "yes\n", true, true},
		{"declined", "i-old", "no\n", true, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			d := newDesk(t)
			put(t, d.path("mine/terraform.tfstate"), fmt.Sprintf(stateWith, "i-old"))
			put(t, d.path("state"), fmt.Sprintf(stateWith, c.idAfter))
			put(t, d.path("path/terraform"), `#!/bin/sh
case $* in
plan*-replace=*) echo '{"type":"planned_change","change":{"resource":{"resource_type":"aws_instance","resource_key":"node2"},"action":"replace"}}' ;;
apply*first)
  cp "$DESK/state" terraform.tfstate
  echo '{"type":"diagnostic","diagnostic":{"severity":"error","summary":"creating IAM Role (r): operation error IAM: CreateRole, api error AccessDenied: no"}}'
  exit 1 ;;
apply*) echo yes >"$DESK/applied" ;;
esac
`)
			r := d.rig(Settings{Dir: d.path("mine"), CIDR: "192.0.2.7", Replace: "node2"})
			r.Yes, r.Stdin = false, strings.NewReader(c.answer)
			err := r.create(t.Context(), "first", "key")
			asked := strings.Contains(d.out.String(), "it replaces node2\n"+lossQuestion)
			if applied := d.read("applied") != ""; asked != c.asks || applied != c.applies || (err == nil) != c.applies {
				t.Errorf("asked %t, applied %t: %v\n%s", asked, applied, err, &d.out)
			}
		})
	}
}
