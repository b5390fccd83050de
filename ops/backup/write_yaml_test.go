package backup

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
	"gopkg.in/yaml.v3"
)

func TestYAMLEscapesInvisibleCharactersInEveryField(t *testing.T) {
	t.Parallel()
	for _, odd := range []string{"\u202e", "\u2028", "\u2066", "\u200b", "\u00a0", "\u0085", "\U000e0041", "\\\u202e", "é\n\u202e\n"} {
		want := record{Path: "/a" + odd + "b", Data: text("x " + odd + " y"), ACL: []string{"sasl:" + odd + ":r"}, Ignored: []string{odd}}
		doc, err := appendYAML(nil, want)
		assert.NoError(t, err, "appendYAML must escape %+q, and wrote %+q", odd, doc)
		assert.False(t, bytes.ContainsFunc(doc, isInvisible), "appendYAML must escape %+q, and wrote %+q", odd, doc)

		var got record
		err = yaml.Unmarshal(doc, &got)
		assert.NoError(t, err, "Unmarshal(%+q)", doc)
		assert.Equal(t, want, got, "Unmarshal(%+q)", doc)
	}
}
