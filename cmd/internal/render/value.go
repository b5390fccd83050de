package render

import (
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/report/valuetext"
	"github.com/zooctl/zooctl/internal/text/encodedurl"
	"github.com/zooctl/zooctl/internal/text/palette"
)

// Styled formats data for a terminal, with colours and with control characters escaped. If the text is decoded
// from another form, its first line says so.
func Styled(data []byte) palette.Text { return valuetext.Decode(data).Styled(true, "get -o wide") }

func (w *textWriter) formatData(data []byte) string {
	showAll := "-o wide"
	if w.wide {
		showAll = ""
	}
	return w.renderStyled(valuetext.Decode(data).Styled(w.colour, showAll))
}

// Preview returns the beginning of [Styled] on one line of at most width columns. For binary data in an unknown
// format, it returns only the size.
func Preview(data []byte, width int) string {
	return strings.Clone(ellipsize(valuetext.Decode(data).Words(width), width))
}

// ReadableName decodes the components of path that are percent-encoded URLs, such as those that Dubbo
// registers. The result is not escaped for a terminal.
func ReadableName(path string) string { return encodedurl.DecodePath(path) }
