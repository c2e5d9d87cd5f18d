package rig

import (
	"os"
	"slices"
	"testing"
)

// clean removes an unmarked entry without looking, and earlier releases have written this list too.
func TestDataListKeepsItsMarks(t *testing.T) {
	const stored = "/old/node{id}\nif marked: /my data/node{id}\n"
	folder := runFolder(folderWith(t, map[string]string{dataListFile: stored}))
	want := []externalData{{path: "/old/node{id}"}, {path: "/my data/node{id}", mayHaveExisted: true}, {path: "/new", mayHaveExisted: true}}
	for _, data := range want {
		if err := folder.addData(data); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := folder.externalData(); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %+v (%v), want %+v", got, err, want)
	}
	if got, _ := os.ReadFile(folder.path(dataListFile)); string(got) != stored+"if marked: /new\n" {
		t.Errorf("got the file %q, want one more line after %q", got, stored)
	}
}
