package option

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/catalog"
	"raftrig/internal/text/about"
	"raftrig/internal/text/lazyre"
	"raftrig/internal/text/listing"
	"raftrig/internal/text/typed"
)

// releases is one version, or PRODUCT@VERSION for any number of products. The canonical form has no v.
var releases = Type{"version", func(value string) (string, error) {
	entries, seen := typed.List(value), map[string]bool{}
	if len(entries) == 1 && !strings.Contains(value, "@") {
		return cmp.Or(strings.TrimPrefix(entries[0], "v"), value), nil // checked once the product is known
	}
	for i, entry := range entries {
		product, version, named := strings.Cut(entry, "@")
		if !named || seen[product] || catalog.Find(product).Name == "" {
			return "", errors.New("give one version, or one for each built-in product as PRODUCT@VERSION, with commas")
		}
		version = strings.TrimPrefix(version, "v")
		if err := supports(product, version); err != nil {
			return "", err
		}
		entries[i], seen[product] = product+"@"+version, true
	}
	return strings.Join(entries, ","), nil
}}

// imageTag matches a release with the suffix of a container image, such as kubeadm's 3.5.21-0.
var imageTag = lazyre.New(`^(?:\S+:)?v?(\d+\.\d+\.\d+)-(?:\d\d?|(?:alpine|debian|scratch|linux|amd64|arm64)[\w.-]*)$`)

func errImageTag(tag string) error {
	return errors.New(imageTag.ReplaceAllString(tag, "that is the tag of a container image: write its release, $1"))
}

func supports(product, version string) error {
	prefix := strings.ToUpper(product) + "_PREFIX"
	switch p := catalog.Find(product); {
	case p.Versions == "" && slices.Contains(p.Takes, prefix):
		return fmt.Errorf("raftrig cannot fetch releases of %s: build that version yourself, and set %s to it instead", product, prefix)
	case p.Versions == "":
		return fmt.Errorf("raftrig cannot fetch releases of %s: remove the option, and build that version yourself", product)
	case imageTag.MatchString(version):
		return errImageTag(version)
	case !catalog.IsRelease(version):
		return fmt.Errorf("give a complete version of %s, such as %s; raftrig supports %s", product, p.DefaultVersion, p.Versions)
	case !p.Versions.Contains(version):
		return fmt.Errorf("raftrig supports %s %s: choose one of these", product, p.Versions)
	}
	return nil
}

// Release returns the version that a value of SERVER_VERSION selects for a product, or "".
func Release(product, value string) (string, error) {
	parsed, err := Lookup(SERVER_VERSION.name).Parse(value)
	if err != nil || parsed == "" {
		return "", err
	}
	if !strings.Contains(parsed, "@") {
		if err := supports(product, parsed); err != nil {
			return "", about.Option("SERVER_VERSION", fmt.Errorf("%s=%s: %w", SERVER_VERSION.name, value, err))
		}
		return parsed, nil
	}
	for entry := range strings.SplitSeq(parsed, ",") {
		if version, ok := strings.CutPrefix(entry, product+"@"); ok {
			return version, nil
		}
	}
	return "", nil
}

// checkServerChoice refuses an option that contradicts SERVER_VERSION.
func checkServerChoice(p Product, vars []Var) error {
	i := slices.IndexFunc(vars, func(v Var) bool { return v.Name == SERVER_VERSION.name && v.Value != "" })
	if i < 0 || slices.Contains(p.Uses, SERVER_VERSION.name) {
		return nil
	}
	own := strings.ToUpper(p.Name)
	for _, v := range vars {
		if v.Value != "" && (v.Name == own+"_SERVER" || v.Name == own+"_VERSION" && strings.TrimPrefix(v.Value, "v") != vars[i].Value) {
			return fmt.Errorf("%s and %s both select the server: remove one", vars[i], v)
		}
	}
	return nil
}

// CheckRelease validates SERVER_VERSION for the selected products, wherever it was set.
func (s Selection) CheckRelease(value string) error {
	var names []string
	for _, p := range s.Products {
		if !slices.Contains(p.Uses, SERVER_VERSION.name) && !slices.Contains(names, p.Name) {
			names = append(names, p.Name)
		}
	}
	if value == "" || names == nil || !s.hasCommand(Lookup(SERVER_VERSION.name)) {
		return nil
	}
	if len(names) == 1 || strings.Contains(value, "@") {
		_, err := Release(names[0], value)
		return err
	}
	example := "PRODUCT"
	if i := slices.IndexFunc(names, func(name string) bool { return supports(name, value) == nil }); i >= 0 {
		example = names[i]
	}
	return about.Option("SERVER_VERSION", fmt.Errorf("%s=%s: several products are selected: name the one that it is for, as in %[1]s=%[3]s@%[2]s", SERVER_VERSION.name, value, example))
}

// UnusedRelease returns a problem if a value of SERVER_VERSION names only products that are not
// selected. It is no part of Check, because a program may give one value to each of its products.
func (s Selection) UnusedRelease(value string) []Problem {
	var names []string
	for _, p := range s.Products {
		if version, err := Release(p.Name, value); version != "" || err != nil || slices.Contains(p.Uses, SERVER_VERSION.name) {
			return nil
		}
		names = append(names, p.Name)
	}
	if names == nil || !strings.Contains(value, "@") {
		return nil
	}
	v := Var{SERVER_VERSION.name, value}
	return []Problem{{Var: v, Text: fmt.Sprintf("%s has no effect on %s: name a selected product, or remove the option", v, listing.And(slices.Compact(names)))}}
}

// VariantTarget returns the make target that builds a side of ab. A supported release is the
// same build that SERVER_VERSION selects.
func VariantTarget(product, side string) string {
	if supports(product, strings.TrimPrefix(side, "v")) == nil {
		return "rig-release"
	}
	return "variant"
}

func releaseHelp() string {
	var ranges []string
	for _, p := range catalog.Products {
		if p.Versions != "" {
			ranges = append(ranges, p.Name+" "+string(p.Versions))
		}
	}
	return "release of the server or library to build and run; with several products, write PRODUCT@VERSION for each, with commas. Supported: " + strings.Join(ranges, "; ")
}
