// Package redact masks the secrets in the texts of a record.
package redact

import (
	"reflect"
	"slices"

	"raftrig/internal/text/secret"
)

// Record changes a *record.Run in place. It applies known to the texts that may quote a server.
// Elsewhere, a password such as "memory" would change what the record means, so secrets are only
// recognized by their names there.
func Record(run any, known secret.Filter) {
	hideIn(reflect.ValueOf(run), secret.Filter{}, known, known)
}

// Learned is Record for a run that this process is making. It also masks what the servers were given.
func Learned(run any) {
	if quotes := secret.InQuotes(); !quotes.IsZero() {
		hideIn(reflect.ValueOf(run), secret.Filter{}, secret.InSentences(), quotes)
	}
}

// isQuote reports whether a field has nothing but a server's text.
func isQuote(of reflect.Type, field reflect.StructField) bool {
	return of.Name() == "RequestError" && field.Name == "Text" || of.Name() == "Node" && field.Name == "Err" ||
		field.Name == "Log" && of.Name() != "Cluster" && of.Name() != "Diagnosis" // whose lines were masked when they were read
}

func hideIn(v reflect.Value, f, known, quotes secret.Filter) {
	switch v.Kind() {
	case reflect.String:
		if hidden := f.Hide(v.String()); hidden != v.String() { // a partial record shares texts with its run
			v.SetString(hidden)
		}
	case reflect.Pointer:
		hideIn(v.Elem(), f, known, quotes)
	case reflect.Slice:
		for i := range v.Len() {
			hideIn(v.Index(i), f, known, quotes)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if kind := v.Field(i).Kind(); kind >= reflect.Bool && kind <= reflect.Float64 { // most are, and Type.Field is slow
				continue
			}
			switch field := v.Type().Field(i); {
			case !field.IsExported() || slices.Contains([]string{"Series", "Tenths", "Signals", "Histogram"}, field.Name): // numbers
			case isQuote(v.Type(), field):
				hideIn(v.Field(i), quotes, quotes, quotes)
			case slices.Contains([]string{"Log", "Err", "Abandoned", "Reason", "Text", "Absent", "Behind", "Missing"}, field.Name):
				hideIn(v.Field(i), known, known, quotes)
			default:
				hideIn(v.Field(i), f, known, quotes)
			}
		}
	}
}
