package content_test

import (
	"bytes"
	"compress/zlib"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/ops/content"
	"github.com/zooctl/zooctl/internal/testutil/must"
)

// compressors maps each format that has a header to a function that writes it.
var compressors = map[string]func(t *testing.T, text string) []byte{
	"gzip": func(t *testing.T, text string) []byte { return zipped(t, []byte(text)) },
	"zlib": func(_ *testing.T, text string) []byte { return deflated(text, zlib.DefaultCompression) },
	"zstd": func(t *testing.T, text string) []byte {
		return must.Get(zstd.NewWriter(nil))(t).EncodeAll([]byte(text), nil)
	},
	"snappy": func(t *testing.T, text string) []byte {
		var b bytes.Buffer
		w := snappy.NewBufferedWriter(&b)
		must.Get(w.Write([]byte(text)))(t)
		require.NoError(t, w.Close())
		return b.Bytes()
	},
}

func TestDamageToACompressedValueIsDetected(t *testing.T) {
	text := strings.Repeat("level=debug\n", 100)
	for format, compress := range compressors {
		old := compress(t, text)
		withByte := func(i int) []byte { return slices.Concat(old[:i], []byte{old[i] ^ 0x55}, old[i+1:]) }

		for name, next := range map[string][]byte{
			"a final newline":      slices.Concat(old, []byte("\n")),
			"a truncation":         old[:len(old)-3],
			"another third byte":   withByte(2),
			"a change of the data": withByte(len(old) - 6),
		} {
			assert.True(t, content.IsDamagedCopy(old, next), "IsDamagedCopy of %s with %s", format, name)
			assert.False(t, content.IsDamagedCopy(next, slices.Concat(next, []byte("x"))), "IsDamagedCopy of %s that already had %s", format, name)
		}

		for name, next := range map[string][]byte{"itself": old, "other text": compress(t, "info"), "plain text": []byte(text), "nothing": nil} {
			assert.False(t, content.IsDamagedCopy(old, next), "IsDamagedCopy of %s that is replaced by %s", format, name)
		}
	}
}

func TestZstdWithALongWindowIsNotDamaged(t *testing.T) {
	// A frame with a window of 128 MiB, as from zstd --long, and one stored block.
	long := []byte("\x28\xb5\x2f\xfd\x00\x88\x09\x00\x00x")
	_, err := content.Decode(long, "zstd")
	require.Error(t, err, "Decode of a window above the limit")

	assert.False(t, content.IsDamagedCopy(compressors["zstd"](t, "old"), long), "IsDamagedCopy")
}

func TestOnlyControlBytesOutsideUTF8AreUnknownBinary(t *testing.T) {
	for value, want := range map[string]bool{
		"\x04\x22\x4d\x18\x60\x40\x82debug":   true,  // LZ4
		"caf\xe9\t\r\n":                       false, // Latin-1
		"\x1b[1mcafé\x00":                     false,
		"":                                    false,
		string(zipped(t, []byte("\x00\xff"))): false,
	} {
		assert.Equal(t, want, must.Get(content.Unpack([]byte(value)))(t).IsUnknownBinary(), "IsUnknownBinary of %q", value)
	}
}

func TestSameContentIgnoresOnlyTheCompressionLevel(t *testing.T) {
	text := strings.Repeat("level=debug\n", 100)
	fast := deflated(text, zlib.BestSpeed)

	assert.True(t, content.SameContent(fast, deflated(text, zlib.BestCompression)), "SameContent with another level")
	assert.False(t, content.SameContent(fast, deflated("info", zlib.BestSpeed)), "SameContent with another text")
	assert.False(t, content.SameContent(fast, zipped(t, []byte(text))), "SameContent with another format")
	assert.False(t, content.SameContent(fast, []byte(text)), "SameContent with the plain text")
}
