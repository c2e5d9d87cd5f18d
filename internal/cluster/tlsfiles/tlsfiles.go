// Package tlsfiles reads the files that CACERT, CERT and KEY name for an existing cluster.
package tlsfiles

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"flag"
	"fmt"

	"raftrig/internal/text/about"
	"raftrig/internal/text/textfile"
	"raftrig/loadgen"
)

// Advice for a server that requires more than the client was given.
const (
	NeedsTLS  = "it requires TLS: set CACERT to the certificate of its CA"
	NeedsCert = "it requires a client certificate that it trusts: set CERT and KEY"
)

const maxBytes = 16 << 20

// Files are the paths of PEM files.
type Files struct{ CA, Cert, Key string }

// Register adds the flags -cacert, -cert and -key.
func (f *Files) Register(flags *flag.FlagSet) {
	flags.StringVar(&f.CA, "cacert", "", "PEM `file` with the CA of the nodes' certificates; enables TLS")
	flags.StringVar(&f.Cert, "cert", "", "PEM `file` with the client's certificate")
	flags.StringVar(&f.Key, "key", "", "PEM `file` with the key of -cert")
}

// Config reads the files. Without any, it returns nil, or the system's CAs if TLS is required.
func (f Files) Config(required bool) (*tls.Config, error) {
	if f == (Files{}) && !required {
		return nil, nil
	}
	c := &tls.Config{}
	if f.CA != "" {
		text, err := textfile.ReadAny(f.CA, maxBytes)
		if err != nil {
			return nil, about.Option("CACERT", fmt.Errorf("CACERT: %w", err))
		}
		if c.RootCAs = x509.NewCertPool(); !c.RootCAs.AppendCertsFromPEM(text) {
			return nil, about.Option("CACERT", loadgen.Usagef("CACERT=%s: the file holds no PEM certificate", f.CA))
		}
	}
	if f.Cert != "" || f.Key != "" {
		cert, certErr := textfile.ReadAny(f.Cert, maxBytes)
		key, keyErr := textfile.ReadAny(f.Key, maxBytes)
		pair, err := tls.X509KeyPair(cert, key)
		if err = cmp.Or(certErr, keyErr, err); err != nil {
			return nil, about.Option("CERT", fmt.Errorf("CERT and KEY: %w", err))
		}
		c.Certificates = []tls.Certificate{pair}
	}
	return c, nil
}

// Untrusted returns advice if err says that the server's certificate was rejected.
func Untrusted(err error) (advice string) {
	var untrusted *tls.CertificateVerificationError
	switch {
	case !errors.As(err, &untrusted):
		return ""
	case errors.As(err, new(x509.HostnameError)):
		return fmt.Sprintf("%v: use a name from its certificate", untrusted.Err)
	}
	return fmt.Sprintf("%v: set CACERT to the certificate of its CA", untrusted.Err)
}
