package record

import (
	"reflect"
	"slices"

	"raftrig/internal/text/secret"
)

// hideSecrets masks those that an older release has recorded.
func (r *Run) hideSecrets() {
	var flags []string
	for _, n := range slices.Concat(r.Cluster.Nodes, r.Cluster.Joined) {
		for name, value := range n.Settings {
			if n.Settings[name] = secret.Setting(name, value); n.Settings[name] != value {
				flags = append(flags, "-"+name+"="+value)
			}
		}
	}
	r.Knobs.Product = secret.Settings(r.Knobs.Product)
	hideIn(reflect.ValueOf(r).Elem(), secret.Filter{}, secret.In(flags...))
}

// hideIn applies f to the texts in v, and known to those that may quote a server. Elsewhere, a
// password such as "memory" would change what the record means.
func hideIn(v reflect.Value, f, known secret.Filter) {
	switch v.Kind() {
	case reflect.String:
		v.SetString(f.Hide(v.String()))
	case reflect.Pointer:
		hideIn(v.Elem(), f, known)
	case reflect.Slice:
		for i := range v.Len() {
			hideIn(v.Index(i), f, known)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			switch field := v.Type().Field(i); {
			case !field.IsExported() || slices.Contains([]string{"Series", "Tenths", "Signals", "Histogram"}, field.Name): // numbers
			case slices.Contains([]string{"Log", "Err", "Abandoned", "Reason", "Text", "Absent", "Behind", "Missing"}, field.Name):
				hideIn(v.Field(i), known, known)
			default:
				hideIn(v.Field(i), f, known)
			}
		}
	}
}
