package palette

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestStyledTextKeepsItsColorsWhenSlicedOrTransformed(t *testing.T) {
	text := Join(Plain.Text("a\t"), Bold.Text("bcd"), Faint.Text(""), Good.Text("e\t"), Plain.Text("f"))
	for want, got := range map[string]Text{
		"a\t<1>bcd<0><32>e\t<0>f": text,
		"<1>cd<0><32>e<0>":        text.Slice(3, 6),
		"":                        text.Slice(3, 3),
		"f":                       text.Slice(7, 8),
		"a--<1>bcd<0><32>e--<0>f": text.Map(strings.NewReplacer("\t", "--").Replace),
	} {
		shown := strings.NewReplacer("\x1b[", "<", "m", ">").Replace(got.Painted())
		assert.Equal(t, want, shown, "styled form of %q", got.Plain)
	}
}
