package content_test

import (
	"bytes"
	"compress/zlib"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/ops/content"
)

func TestCompressionDetectionDoesNotMistakeTextForZlibData(t *testing.T) {
	for _, size := range []int{5, 5 << 20} {
		want := bytes.Repeat([]byte("z"), size)
		var packed bytes.Buffer
		w := zlib.NewWriter(&packed)
		w.Write(want)
		w.Close()
		for _, encoding := range []string{"auto", "zlib"} {
			got, err := content.Decode(packed.Bytes(), encoding)
			assert.NoError(t, err, "Decode %s", encoding)
			assert.True(t, bytes.Equal(got, want), "Decode %s returned %d bytes, want the original %d bytes", encoding, len(got), size)
		}
	}
	for _, text := range []string{"x^2 + 1", "80", "x = 1"} { // each string happens to start with a valid zlib header
		got, err := content.Decode([]byte(text), "auto")
		assert.NoError(t, err, "Decode(%q)", text)
		assert.Equal(t, text, string(got), "Decode(%q)", text)
	}
}
