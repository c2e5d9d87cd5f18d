// Package textfile reads text files of a bounded size: UTF-8, or UTF-16 with a byte order mark.
package textfile

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Read returns the text of a regular file of at most limit bytes, with LF line endings. An error of
// the file system is an *fs.PathError; the others do not name the file. A text that is not UTF-8 is
// returned together with its error, so that the secrets in it can still be masked.
func Read(path string, limit int64) ([]byte, error) {
	f, size, err := open(path, limit)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return read(f, size, limit)
}

// ReadGzip is Read for a compressed file. The limit also applies to its text.
func ReadGzip(path string, limit int64) ([]byte, error) {
	f, size, err := open(path, limit)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := gzip.NewReader(f)
	if err != nil {
		return nil, errors.New("not compressed with gzip, despite its name")
	}
	return read(text, size, limit)
}

// Stem returns a path without its extension, of which a final .gz is a part.
func Stem(path string) string {
	path = strings.TrimSuffix(path, ".gz")
	return strings.TrimSuffix(path, filepath.Ext(path))
}

// Locate returns path, or path.gz if the file has been compressed since it was named.
func Locate(path string) string {
	if _, err := os.Stat(path); err != nil {
		if _, err := os.Stat(path + ".gz"); err == nil {
			return path + ".gz"
		}
	}
	return path
}

func open(path string, limit int64) (f *os.File, size int64, err error) {
	// Stat comes first because opening a pipe would wait for its writer.
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return nil, 0, err
	case !info.Mode().IsRegular():
		return nil, 0, errors.New("not a file")
	case info.Size() > limit:
		return nil, 0, tooLarge(limit)
	}
	f, err = os.Open(path)
	return f, info.Size(), err
}

// ReadAny is Read for a file that may also be a pipe, such as one that supplies a secret.
func ReadAny(path string, limit int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return ReadFrom(f, limit)
}

// ReadFrom is Read for a stream.
func ReadFrom(r io.Reader, limit int64) ([]byte, error) { return read(r, 0, limit) }

func read(r io.Reader, expected, limit int64) ([]byte, error) {
	raw := &io.LimitedReader{R: r, N: limit + 1}
	b := bytes.NewBuffer(make([]byte, 0, expected+bytes.MinRead))
	if _, err := b.ReadFrom(raw); err != nil {
		return nil, err
	} else if raw.N == 0 {
		return nil, tooLarge(limit)
	}
	text := b.Bytes()
	if len(text) > 0 && text[0] >= utf8.RuneSelf { // it may be a byte order mark
		var err error
		if text, err = io.ReadAll(Decode(b)); err != nil {
			return nil, err
		}
	}
	if err := checkFormat(text); err != nil {
		return nil, err
	}
	if bytes.IndexByte(text, '\r') >= 0 {
		text = bytes.ReplaceAll(bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")), []byte("\r"), []byte("\n"))
	}
	return text, checkUTF8(text)
}

func tooLarge(limit int64) error { return fmt.Errorf("larger than the limit of %d MiB", limit>>20) }

// Decode removes a byte order mark, and converts the text to UTF-8 if the mark is that of UTF-16.
func Decode(r io.Reader) io.Reader { return transform.NewReader(r, unicode.BOMOverride(transform.Nop)) }

// checkFormat names the binary formats that are commonly given in place of a text file.
func checkFormat(data []byte) error {
	begins := func(s string) bool { return bytes.HasPrefix(data, []byte(s)) }
	switch {
	case begins("\x1f\x8b"):
		return errors.New("compressed with gzip: decompress it first")
	case begins("PK\x03\x04"), begins("\xd0\xcf\x11\xe0"):
		return errors.New("a spreadsheet or ZIP archive: export it as text (CSV) first")
	}
	return nil
}

// checkUTF8 also refuses NUL, which is valid UTF-8 but occurs only in other encodings and in damaged files.
func checkUTF8(text []byte) error {
	if utf8.Valid(text) && bytes.IndexByte(text, 0) < 0 {
		return nil
	}
	number := 0
	for line := range bytes.Lines(text) {
		number++
		if !utf8.Valid(line) || bytes.IndexByte(line, 0) >= 0 {
			return fmt.Errorf("not UTF-8 text in line %d: save it as UTF-8", number)
		}
	}
	return nil
}
