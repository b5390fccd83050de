package backup

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"
	"strings"
)

// jsonLines passes a JSON export to a decoder one line at a time, so that simple records can bypass the decoder.
type jsonLines struct {
	in      *bufio.Reader
	pending []byte // the part of the current line that the decoder has not read
	isInUse bool   // the decoder may have buffered the start of a record
}

func (l *jsonLines) Read(p []byte) (n int, err error) {
	l.isInUse = true
	if len(l.pending) == 0 {
		l.pending, err = l.in.ReadSlice('\n') // a long line takes several calls
	}
	if len(l.pending) == 0 {
		return 0, err
	}

	n = copy(p, l.pending)
	l.pending = l.pending[n:]
	return n, nil // any error recurs with the next read
}

// readSimpleRecord is a fast path for the records that make up most of a large export. It returns false if dec has to
// decode the next record.
func (l *jsonLines) readSimpleRecord(dec *json.Decoder, r *record) bool {
	if l.isInUse {
		buffered, _ := io.ReadAll(dec.Buffered()) // reading from memory cannot fail
		if len(bytes.Trim(buffered, "\n"))+len(bytes.Trim(l.pending, "\n")) > 0 {
			return false
		}
		l.isInUse = false
	}

	l.pending, _ = l.in.ReadSlice('\n')
	simple, ok := parseSimpleJSON(string(l.pending))
	if ok {
		*r, l.pending = simple, nil
	}
	return ok
}

// parseSimpleJSON parses a line as the exporter writes it, if it has only common fields and no escapes.
func parseSimpleJSON(line string) (r record, ok bool) {
	line, isComplete := strings.CutSuffix(line, "}\n")
	if !isComplete || strings.ContainsFunc(line, func(c rune) bool { return c < ' ' || c > '~' || c == '\\' }) {
		return r, false
	}

	skip := func(prefix string) (found bool) {
		line, found = strings.CutPrefix(line, prefix)
		return found
	}
	restOfString := func() (s string) {
		s, line, ok = strings.Cut(line, `"`)
		return strings.Clone(s) // a path or an ACL must not keep the whole line in memory
	}

	if !skip(`{"path":"`) {
		return r, false
	}
	r.Path = restOfString()
	if skip(`,"data":"`) {
		r.Data = text(restOfString())
	}
	r.Null = skip(`,"no_data":true`)

	if skip(`,"acl":["`) {
		r.ACL = []string{restOfString()}
		for skip(`,"`) {
			r.ACL = append(r.ACL, restOfString())
		}
		ok = skip("]")
	}
	r.ExplicitACLs = skip(`,"explicit_acls":true`)
	return r, ok && line == ""
}
