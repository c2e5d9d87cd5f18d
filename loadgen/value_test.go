package loadgen

import (
	"bytes"
	"compress/flate"
	"encoding/hex"
	"testing"

	"raftrig/record/history"
)

func TestValueTellsOfDamage(t *testing.T) {
	for _, size := range []int{8, 9, 64, 1000, MaxSize} {
		v := make([]byte, size)
		FillValue(v)
		SetNumber(v, 77)
		if n := ReadNumber(v); n != 77 {
			t.Errorf("%d bytes: number %d, want 77", size, n)
		}
		if size > NumberLen {
			for i := range min(size-NumberLen, 200) { // every byte at both ends, where the loops differ
				at := NumberLen + i/2
				if i%2 == 1 {
					at = size - 1 - i/2
				}
				v[at] ^= 0x20
				if n := ReadNumber(v); n != Damaged {
					t.Errorf("%d bytes, byte %d flipped: number %d", size, at, n)
				}
				v[at] ^= 0x20
			}
		}
		if n := ReadNumber(v[:size-1]); size > NumberLen+1 && n != 77 {
			t.Errorf("a value of another run's size: %d", n)
		}
	}
	short := make([]byte, 3)
	if FillValue(short); ReadNumber(short) != history.Nameless {
		t.Errorf("a value without room for a number: %d", ReadNumber(short))
	}
	if ReadNumber(nil) != 0 || ReadNumber(make([]byte, 3)) != Damaged {
		t.Error("short values")
	}
}

func TestValuesDoNotCompressAcrossRequests(t *testing.T) {
	for _, size := range []int{64, 1001, 8 << 10} {
		var packed bytes.Buffer
		w, _ := flate.NewWriter(&packed, flate.DefaultCompression)
		v, count := make([]byte, size), 256<<10/size
		FillValue(v)
		for n := range count {
			SetNumber(v, 1<<60+uint64(n))
			w.Write(v)
		}
		w.Close()
		// Consecutive write numbers do compress.
		if body := count * (size - NumberLen); packed.Len() < body {
			t.Errorf("%d values of %d bytes compress to %d bytes, want at least %d", count, size, packed.Len(), body)
		}
		if n := testing.AllocsPerRun(10, func() { SetNumber(v, 5); ReadNumber(v) }); n != 0 {
			t.Errorf("%d bytes: %v allocations", size, n)
		}
	}
}

// Both encodings are in node data on disk, so neither may change.
func TestStoredValuesAreRecognized(t *testing.T) {
	for name, text := range map[string]string{
		"unmasked": "4d000000000000000b5a111c601e3d1aac7db6d167851adddc7c47",
		"masked":   "4d0000000000000093c8bebed448c73634ef1973d3d3e0f144eee8",
	} {
		v, _ := hex.DecodeString(text)
		if n := ReadNumber(v); n != 77 {
			t.Errorf("%s: number %d, want 77", name, n)
		}
	}
}

func TestValueWithAnotherWritesNumberIsDamaged(t *testing.T) {
	v := make([]byte, 64)
	SetNumber(v, 77)
	v[0]++
	if n := ReadNumber(v); n != Damaged {
		t.Errorf("number %d", n)
	}
}
