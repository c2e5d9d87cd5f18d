package nats

import (
	"bytes"
	"fmt"
)

// maxLine bounds a line of the protocol. INFO names all servers of the cluster.
const maxLine = 32 << 10

// frame is what a server says at once: a line, and behind MSG and HMSG a message. Its
// slices point into what was read.
type frame struct {
	verb []byte
	args []byte // the rest of the line

	// Of a message:
	subject []byte
	sub     byte // the subscription that it came by, a digit
	headers []byte
	payload []byte
}

var (
	verbMsg  = []byte("MSG")
	verbHMsg = []byte("HMSG")
)

// decode reads the first frame of b, whose message has at most so many bytes, and
// returns how long it is; 0 when not all of it has come.
func (f *frame) decode(b []byte, most int) (int, error) {
	end := bytes.IndexByte(b, '\n')
	if end < 0 {
		if len(b) > maxLine {
			return 0, fmt.Errorf("it does not speak the protocol of NATS, but sent %.20q", b)
		}
		return 0, nil
	}
	line := bytes.TrimSuffix(b[:end], []byte("\r"))
	end++
	var verb []byte
	verb, line = cut(line)
	*f = frame{verb: verb, args: line}
	inHeaders := bytes.Equal(verb, verbHMsg)
	if !inHeaders && !bytes.Equal(verb, verbMsg) {
		return end, nil
	}
	// SUBJECT SUBSCRIPTION [REPLY] [HEADERS] ALL
	var sub []byte
	f.subject, line = cut(line)
	sub, line = cut(line)
	line, all := number(line)
	headers := 0
	if inHeaders {
		_, headers = number(line)
	}
	if len(sub) != 1 || all < 0 || headers < 0 || headers > all {
		return 0, fmt.Errorf("a malformed message: %.100q", b[:end])
	}
	if all > most {
		return 0, fmt.Errorf("a message of %d bytes: at most %d are possible", all, most)
	}
	if len(b) < end+all+2 {
		return 0, nil
	}
	f.sub = sub[0]
	f.headers, f.payload = b[end:end+headers], b[end+headers:end+all]
	return end + all + 2, nil
}

// cut the first word off a line.
func cut(line []byte) (word, rest []byte) {
	if i := bytes.IndexByte(line, ' '); i >= 0 {
		return line[:i], line[i+1:]
	}
	return line, nil
}

// number cuts the last word off a line, which is a number; -1 when it is none.
func number(line []byte) (rest []byte, n int) {
	i := bytes.LastIndexByte(line, ' ')
	v, ok := digits(line[i+1:])
	if !ok || v > 1<<31 {
		return nil, -1
	}
	return line[:max(i, 0)], int(v)
}

// digits are a decimal number, of at most 19 digits.
func digits(b []byte) (n uint64, ok bool) {
	for _, d := range b {
		if d < '0' || d > '9' {
			return 0, false
		}
		n = n*10 + uint64(d-'0')
	}
	return n, len(b) > 0 && len(b) <= 19
}
