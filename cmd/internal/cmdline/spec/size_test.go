package spec

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestSizeFlagParsesUnits(t *testing.T) {
	for text, want := range map[string]int64{"-1": -1, "0": 0, "0x10": 16, "64k": 64 << 10, "50M": 50 << 20, "8G": 8 << 30} {
		var got int64
		err := Size(&got, 7).Set(text)
		assert.NoError(t, err, "Set(%q)", text)
		assert.Equal(t, want, got, "Set(%q)", text)
	}
	for _, text := range []string{"", "k", "-1k", "1.5k", "64x", "99999999999G"} {
		assert.Error(t, Size(new(int), 0).Set(text), "Set(%q)", text)
	}
}
