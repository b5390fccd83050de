package content_test

import (
	"bytes"
	"compress/zlib"
	"testing"

	"github.com/zooctl/zooctl/ops/content"
)

func TestAutoKnowsZlibAndLeavesSimilarTextAlone(t *testing.T) {
	for _, size := range []int{5, 5 << 20} {
		want := bytes.Repeat([]byte("z"), size)
		var packed bytes.Buffer
		w := zlib.NewWriter(&packed)
		w.Write(want)
		w.Close()
		for _, encoding := range []string{"auto", "zlib"} {
			if got, err := content.Decode(packed.Bytes(), encoding); err != nil || !bytes.Equal(got, want) {
				t.Errorf("%s of %d bytes: %d bytes, %v", encoding, size, len(got), err)
			}
		}
	}
	for _, text := range []string{"x^2 + 1", "80", "x = 1"} { // each begins with a valid header
		if got, err := content.Decode([]byte(text), "auto"); err != nil || string(got) != text {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
}
