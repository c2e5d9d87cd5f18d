package secret

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// forms have a secret in place of each %.
var forms = []string{
	"--discovery-password=% --x=1", "--pass % -D", "-auth  %", "-lose 20 password=%", "SERVER_FLAGS=--token %", "etcd@--discovery-user=%",
	"-Xmx1g -Djavax.net.ssl.keyStorePassword=% -ea", "-Dapi.key=%", "--set raft.tls.secret=%", "DB_PW=%", "--requirepass %", "-encrypt %",
	"--client-cert-auth --token %", "--routes nats://%@a:1,nats://%@b:1", `dial "https://%@[::1]:2379/x"`, "GET /x?token=%",
	`{"args":["etcd","--pass","%","--name","n1"]}`, `{"password": "%","key":"k1"}`, `bad flag "--pass=%": remove it`,
	"  password: %", "db.secret = %", "Authorization: %", "bad line 3: token: % is too short",
}

func TestHideMasksOnlyTheSecret(t *testing.T) {
	const alphabet = `abcXYZ019!#$&()*+-./:;<=>?@[]^_{|}~`
	random := rand.New(rand.NewPCG(1, 2))
	for _, form := range forms {
		want := strings.ReplaceAll(form, "%", Mask)
		for range 200 {
			value := "Q"
			for range random.IntN(12) {
				value += string(alphabet[random.IntN(len(alphabet))])
			}
			text := strings.ReplaceAll(form, "%", value+"Q")
			if got := Hide(text); got != want || Hide(got) != got || !Possible(text) {
				t.Fatalf("%s: got %s", text, got)
			}
		}
	}
	if got := Hide("ExpiredToken: Theta7"); got != "ExpiredToken: "+Mask {
		t.Error(got)
	}
	if got := Hide("DB=me:s3@tcp(db)/x"); got != "DB="+Mask+"@tcp(db)/x" {
		t.Error(got)
	}
}

func TestHideKeepsOtherText(t *testing.T) {
	for _, text := range []string{
		"KEYS=5 KEY_DIST=zipf KEY=k.pem LOGIN=file FAULTS=@f -keys 5 -key-dist zipf", "--auth-token-ttl 300 --key-file k --bypass-cache 1 --client-cert-auth=true",
		"set LOGIN to a file that holds name:password", `invalid user ID or password for "root": check it`, "passed=3 key=k1", "etcd@--a=b:1,nats@-D",
		"--auth-token=simple --auth-token jwt,pub-key-file=k max-inflight-tokens=64 etcd:v3.5@sha256:abcd", "it requires a password: set LOGIN",
		"creating EC2 Instance: ExpiredToken: The security token included in the request is expired",
		"go.etcd.io/raft/v3@v3.6.0/raft.go:12", "{members:n%=http://@:2380}", `{"client-cert-auth":false,"token":"","url":"http://a:1","at":"raft@v3"}`,
	} {
		if got := Hide(text); got != text {
			t.Errorf("%s: got %s", text, got)
		}
	}
}

func TestArgs(t *testing.T) {
	got := Args([]string{"x", "--pass", "a b", "--token=c d", "-secret", "-e=f", "--auth", "--n", "1", "http://u:p@h?token=t"})
	if want := strings.Fields(strings.ReplaceAll("x --pass % --token=% -secret % --auth --n 1 http://%@h?token=%", "%", Mask)); !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

func TestWriterHidesKnownSecretsAcrossWrites(t *testing.T) {
	t.Setenv("ETCD_DISCOVERY_PASSWORD", "third")
	t.Setenv("PWD", "/root")
	var got strings.Builder
	w := WithEnvironment("--user", "root", "--pass", `fir"st`, "--routes=nats://me:second@a").Writer(&got)
	for _, b := range []byte(`bad value "fir\"st" in /root` + "\nsecond, third") {
		w.Write([]byte{b})
	}
	if w.Close(); got.String() != "bad value \"REDACTED\" in /root\nREDACTED, REDACTED" {
		t.Error(got.String())
	}
}

func FuzzHide(f *testing.F) {
	for _, form := range forms {
		f.Add(form)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if got := In(strings.Fields(text)...).Hide("--pass=hunter2 " + text); strings.HasPrefix(got, "--pass=hunter2") {
			t.Error(got)
		}
	})
}
