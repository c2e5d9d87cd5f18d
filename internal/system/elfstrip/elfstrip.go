// Package elfstrip removes symbols and debug information from a 64-bit program of any
// architecture, and preserves its identity. The stripped program has the same code and data,
// and [Sum] returns the same hash for it, so records name the same build.
package elfstrip

import (
	"bytes"
	"crypto/sha256"
	"crypto/subtle"
	"debug/elf"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
)

// A stripped file ends in marker and the XOR of two hashes: that of the original, and that of
// all that precedes the marker. Sum therefore changes if the stripped file is modified.
const (
	marker      = "\x00raftrig stripped\x00"
	trailerSize = len(marker) + sha256.Size
)

// Strip replaces a program by its stripped form. Other links to the file keep the original.
func Strip(file string) error {
	original, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	body, err := strip(original)
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	before, err := Sum(bytes.NewReader(original), int64(len(original)))
	if err != nil {
		return err
	}
	mask := sha256.Sum256(body)
	subtle.XORBytes(mask[:], mask[:], before)
	if err := os.WriteFile(file+".new", append(append(body, marker...), mask[:]...), 0o755); err != nil {
		return errors.Join(err, os.Remove(file+".new"))
	}
	return os.Rename(file+".new", file)
}

// strip keeps what is loaded, and appends the section names and a new section table.
func strip(program []byte) ([]byte, error) {
	f, err := elf.NewFile(bytes.NewReader(program))
	if err != nil {
		return nil, err
	}
	var header elf.Header64
	if _, err := binary.Decode(program, f.ByteOrder, &header); err != nil || f.Class != elf.ELFCLASS64 || len(f.Progs) == 0 || header.Shstrndx == 0 {
		return nil, errors.New("not a 64-bit program with sections")
	}
	sections := make([]elf.Section64, header.Shnum)
	if _, err := binary.Decode(program[header.Shoff:], f.ByteOrder, sections); err != nil {
		return nil, err
	}
	names, err := f.Sections[header.Shstrndx].Data()
	if err != nil {
		return nil, err
	}
	var loaded uint64
	for _, p := range f.Progs {
		loaded = max(loaded, p.Off+p.Filesz)
	}
	if loaded > uint64(len(program)) {
		return nil, io.ErrUnexpectedEOF
	}
	for i := range sections {
		if i == int(header.Shstrndx) {
			sections[i].Off = loaded
		} else if elf.SectionFlag(sections[i].Flags)&elf.SHF_ALLOC == 0 {
			sections[i] = elf.Section64{} // the others keep their numbers
		}
	}
	body := append(program[:loaded:loaded], names...)
	body = append(body, make([]byte, -len(body)&7)...)
	header.Shoff = uint64(len(body))
	if _, err := binary.Encode(body, f.ByteOrder, header); err != nil {
		return nil, err
	}
	return binary.Append(body, f.ByteOrder, sections)
}

// Sum returns the SHA-256 of a file, or for a stripped one that of its original.
func Sum(file io.ReaderAt, size int64) ([]byte, error) {
	mask := make([]byte, sha256.Size)
	trailer := make([]byte, trailerSize)
	if n, _ := file.ReadAt(trailer, size-int64(trailerSize)); n == trailerSize && bytes.HasPrefix(trailer, []byte(marker)) {
		mask, size = trailer[len(marker):], size-int64(trailerSize)
	}
	hash := sha256.New()
	_, err := io.Copy(hash, io.NewSectionReader(file, 0, size))
	subtle.XORBytes(mask, mask, hash.Sum(nil))
	return mask, err
}
