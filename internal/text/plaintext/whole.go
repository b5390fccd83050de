package plaintext

import (
	"bytes"
	"errors"
	"io"
	"os"

	"github.com/zooctl/zooctl/internal/text/errtext"
)

// ErrTooLarge means that input is larger than its limit.
var ErrTooLarge = errors.New("the input is too large")

// ReadAll returns the bytes of r unchanged. It fails with [ErrTooLarge] if there are more than limit.
func ReadAll(r io.Reader, limit int) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, int64(limit)+1))
	if err == nil && len(data) > limit {
		return nil, errtext.New(ErrTooLarge, "larger than %d bytes", limit)
	}
	return data, err
}

// ReadFile reads a file or named pipe of at most limit bytes, and applies [Normalize].
func ReadFile(name string, limit int) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data, err := ReadAll(f, limit)
	if err != nil {
		return nil, err
	}
	return Normalize(data), nil
}

// Normalize converts text to UTF-8 with Unix line endings. It removes a byte-order mark at the start of any
// line, because concatenating files leaves marks in the middle. Binary data, such as a key store, is returned
// unchanged.
func Normalize(data []byte) []byte {
	r := NewReader(bytes.NewReader(data))
	text, err := io.ReadAll(r)
	if err != nil || len(data) == 0 || bytes.ContainsFunc(text, isBinary) {
		return data
	}
	return bytes.ReplaceAll(text, []byte("\n\ufeff"), []byte("\n"))
}

// isBinary reports whether r is a control character that does not occur in text.
func isBinary(r rune) bool { return r < '\t' }

// Secret extracts a secret from a file's content. It strips the byte-order mark, final line ending and
// trailing blank lines that editors add. Spaces on the secret's own line are preserved.
func Secret(data []byte) []byte {
	text := Normalize(data)
	end := len(bytes.TrimRight(text, " \t\r\n"))
	if end == 0 {
		return nil
	}
	if i := bytes.IndexAny(text[end:], "\r\n"); i >= 0 {
		text = text[:end+i]
	}
	return text
}
