// Package textfile reads text files as editors, spreadsheets and Windows save them.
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

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
)

// Read returns the text of a regular file of at most limit bytes, as Decode does. An
// error of the file system is an *fs.PathError; the others do not name the file.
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
	b := bytes.NewBuffer(make([]byte, 0, expected+bytes.MinRead))
	if n, err := b.ReadFrom(io.LimitReader(r, limit+1)); err != nil {
		return nil, err
	} else if n > limit {
		return nil, tooLarge(limit)
	}
	return Decode(b.Bytes())
}

func tooLarge(limit int64) error { return fmt.Errorf("larger than the limit of %d MiB", limit>>20) }

// Decode converts UTF-8, UTF-16 or Windows-1252 to UTF-8 without a byte order mark,
// and CRLF or CR line endings to LF. It refuses common binary formats by name.
func Decode(data []byte) (text []byte, err error) {
	begins := func(s string) bool { return bytes.HasPrefix(data, []byte(s)) }
	switch {
	case begins("\x1f\x8b"):
		return nil, errors.New("compressed with gzip: decompress it first")
	case begins("PK\x03\x04"), begins("\xd0\xcf\x11\xe0"):
		return nil, errors.New("a spreadsheet or ZIP archive: export it as text (CSV) first")
	case begins("\xff\xfe"), len(data) > 3 && data[0] != 0 && data[1] == 0 && data[3] == 0:
		text, err = unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewDecoder().Bytes(data)
	case begins("\xfe\xff"), len(data) > 3 && data[0] == 0 && data[1] != 0 && data[2] == 0:
		text, err = unicode.UTF16(unicode.BigEndian, unicode.UseBOM).NewDecoder().Bytes(data)
	default:
		if text = bytes.TrimPrefix(data, []byte("\ufeff")); !utf8.Valid(text) {
			text, err = charmap.Windows1252.NewDecoder().Bytes(text)
		}
	}
	if bytes.IndexByte(text, '\r') >= 0 {
		text = bytes.ReplaceAll(bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")), []byte("\r"), []byte("\n"))
	}
	return text, err
}
