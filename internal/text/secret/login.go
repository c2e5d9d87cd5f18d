package secret

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"raftrig/internal/text/about"
	"raftrig/internal/text/textfile"
)

// CheckEndpoints refuses a value of ENDPOINTS that has a login, without quoting it.
func CheckEndpoints(value string) error {
	if strings.Contains(value, "@") {
		return about.Option("ENDPOINTS", errors.New("ENDPOINTS contains a login: give only host:port, and set LOGIN to a file that holds name:password"))
	}
	return nil
}

// ReadLogin reads the file that LOGIN names, and learns its secrets. Its error omits the name,
// which may be the login itself.
func ReadLogin(file string) ([]byte, error) {
	text, err := textfile.ReadAny(file, 1<<20)
	Learn(OfLogin(string(text))...)
	return text, loginError(err)
}

// CheckLogin is like ReadLogin, but only checks that the file exists.
func CheckLogin(file string) error {
	_, err := os.Stat(file)
	return loginError(err)
}

func loginError(err error) error {
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		return about.Option("LOGIN", fmt.Errorf("LOGIN: %w: it names a file that holds the login, such as name:password", failed.Err))
	} else if err != nil {
		return about.Option("LOGIN", fmt.Errorf("LOGIN: the file is %w", err))
	}
	return nil
}
