package plaintext

import (
	"bytes"
	"errors"
	"io"
	"os"

	"golang.org/x/text/transform"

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

// ReadFile reads a text file or named pipe of at most limit bytes, and applies [Normalize].
func ReadFile(name string, limit int) ([]byte, error) {
	text, err := DecodeFile(name, limit)
	if err != nil {
		return nil, err
	}
	return normalizeLines(text), nil
}

// DecodeFile is like [ReadFile], but returns a file without a byte-order mark unchanged. Use it for files
// that may be binary, such as key stores.
func DecodeFile(name string, limit int) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()

	data, err := ReadAll(f, limit)
	if err != nil {
		return nil, err
	}
	return decode(data), nil
}

// Normalize converts text to UTF-8 with Unix line endings. It removes a byte-order mark at the start of any
// line, because concatenating files leaves marks in the middle.
func Normalize(data []byte) []byte { return normalizeLines(decode(data)) }

func decode(data []byte) []byte {
	text, _, _ := transform.Bytes(newDecoder(), data) // the decoder never fails
	return text
}

func normalizeLines(text []byte) []byte {
	if len(text) == 0 {
		return text // ReplaceAll would return nil, which callers use for a missing file
	}

	text = bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n"))
	return bytes.ReplaceAll(text, []byte("\n\ufeff"), []byte("\n"))
}

// Secret extracts a secret from a file's content. It strips the byte-order mark, final line ending and
// trailing blank lines that editors add. Spaces on the secret's own line are preserved.
func Secret(data []byte) []byte {
	// A secret of random bytes can contain CR LF by chance. Changing it would change the identity.
	text := decode(data)
	isBinary := bytes.ContainsFunc(text, func(r rune) bool { return r < '\t' })
	if !isBinary {
		text = normalizeLines(text)
	}

	end := len(bytes.TrimRight(text, " \t\r\n"))
	if end == 0 {
		return nil
	}
	if i := bytes.IndexAny(text[end:], "\r\n"); i >= 0 {
		text = text[:end+i]
	}
	return text
}
