// Package yamlconfig reads a configuration file as etcd does: sigs.k8s.io/yaml converts YAML 1.1 to
// JSON, whose keys then match the fields of a struct in any case.
package yamlconfig

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"

	"sigs.k8s.io/yaml"

	"raftrig/internal/text/lazyre"
)

// scalar is a value as text. As in a field of the server's, null changes nothing.
type scalar string

func (s *scalar) UnmarshalJSON(text []byte) error {
	if json.Unmarshal(text, (*string)(s)) != nil {
		*s = scalar(text)
	}
	return nil
}

// syntaxRE matches the parser's errors that quote nothing of the file, which may hold secrets.
var syntaxRE = lazyre.New(`yaml: (line \d+: [^\n]*)$`)

// Entries returns the top-level keys that have a value. Booleans and numbers are spelled as in JSON.
func Entries(text string, keys []string) (map[string]string, error) {
	var fields []reflect.StructField
	for i, key := range keys {
		fields = append(fields, reflect.StructField{Name: fmt.Sprint("F", i), Type: reflect.TypeFor[scalar](), Tag: reflect.StructTag(fmt.Sprintf("json:%q", key))})
	}
	config := reflect.New(reflect.StructOf(fields))
	if err := yaml.Unmarshal([]byte(text), config.Interface()); err != nil {
		if m := syntaxRE.FindStringSubmatch(err.Error()); m != nil {
			return nil, errors.New(m[1])
		}
		return nil, errors.New("expected lines of the form name: value")
	}
	entries := map[string]string{}
	for i, key := range keys {
		if value := config.Elem().Field(i).String(); value != "" {
			entries[key] = value
		}
	}
	return entries, nil
}
