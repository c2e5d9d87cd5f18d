package catalog

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestVersionsContain(t *testing.T) {
	for versions, c := range map[Versions]struct{ in, out string }{
		"3.4.0 to 3.4.45, 3.5.0 to 3.7": {"3.4.0 3.4.9 3.4.45 3.7.99", "3.3.27 3.4.0-rc.1 3.4.46 3.8.0-alpha.0 3.70.0 3.5"},
		"2.10.0 or later":               {"2.10.0 2.100.1", "2.9.25 3.0.0 latest"},
		"0.10.0-alpha.9 to 0.10":        {"0.10.0-alpha.10 0.10.0", "0.10.0-alpha.8"},
		"1.3.14, 1.3.15.bugfix to 1.4":  {"1.3.14 1.3.15.bugfix", "1.3.15"},
	} {
		for want, list := range map[bool]string{true: c.in + " " + versions.Oldest(), false: c.out} {
			for version := range strings.FieldsSeq(list) {
				if versions.Contains(version) != want {
					t.Errorf("%s contains %s: want %v", versions, version, want)
				}
			}
		}
	}
}

// With an outdated default-version, asking for that release would run the newly pinned one.
func TestDefaultVersionIsPinned(t *testing.T) {
	for _, p := range Products {
		read := func(name string) string {
			text, _ := os.ReadFile("../../" + p.Name + "/" + name) // a product has only some of these files
			return string(text)
		}
		if p.Versions == "" || strings.Contains(read("Makefile"), "call release,") {
			continue
		}
		file, pin := "server/pom.xml", ".version>"+p.DefaultVersion+"<"
		if m := regexp.MustCompile(`(?m)^LIBRARY := (\S+)`).FindStringSubmatch(read("Makefile")); p.Class == Gateway {
			file, pin = "../go.mod", m[1]+" v"+p.DefaultVersion+"\n"
		} else if read(file) == "" {
			file, pin = "server/Cargo.lock", `"`+m[1]+"\"\nversion = \""+p.DefaultVersion+`"`
		}
		if !strings.Contains(read(file), pin) {
			t.Errorf("%s: %s does not pin default-version %s", p.Name, file, p.DefaultVersion)
		}
	}
}
