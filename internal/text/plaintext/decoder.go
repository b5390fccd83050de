package plaintext

import (
	"bytes"
	"errors"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// newDecoder returns a decoder that follows a byte-order mark, and passes other input through unchanged.
func newDecoder() transform.Transformer { return unicode.BOMOverride(transform.Nop) }

// lineFlusher keeps a decoder from holding back a complete line while it waits for more input.
type lineFlusher struct {
	transform.Transformer
	started bool // the decoder has consumed input
}

func (f *lineFlusher) Transform(dst, src []byte, atEOF bool) (nDst, nSrc int, err error) {
	nDst, nSrc, err = f.Transformer.Transform(dst, src, atEOF)

	// The decoder waits for three bytes before it looks for a mark, but the first line may be shorter.
	if errors.Is(err, transform.ErrShortSrc) && !f.started && nSrc == 0 && bytes.IndexByte(src, '\n') >= 0 {
		nDst, nSrc, err = f.Transformer.Transform(dst, src, true)
	}
	if nSrc > 0 {
		f.started = true
	}

	// If the input stops inside a character, transform.Reader would wait for the rest before it returns the
	// text so far. ErrShortDst makes it return that text first.
	if errors.Is(err, transform.ErrShortSrc) && nDst > 0 {
		err = transform.ErrShortDst
	}
	return nDst, nSrc, err
}
