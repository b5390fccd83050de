package content_test

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"strings"
	"testing"

	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/ops/content"
	"github.com/zooctl/zooctl/internal/ops/jsondiff"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

func zipped(t *testing.T, text []byte) []byte {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	must.Get(w.Write(text))(t)
	require.NoError(t, w.Close())
	return b.Bytes()
}

func TestDecodeDetectsCompression(t *testing.T) {
	text := []byte(strings.Repeat("hello ", 100))
	enc, err := zstd.NewWriter(nil)
	require.NoError(t, err)
	var stream bytes.Buffer
	w := snappy.NewBufferedWriter(&stream)
	must.Get(w.Write(text))(t)
	require.NoError(t, w.Close())

	for _, test := range []struct {
		encoding string
		data     []byte
	}{
		{"auto", text}, {"auto", zipped(t, text)}, {"gzip", zipped(t, text)}, {"auto", enc.EncodeAll(text, nil)}, {"zstd", enc.EncodeAll(text, nil)},
		{"auto", stream.Bytes()}, {"snappy", stream.Bytes()}, {"snappy", snappy.Encode(nil, text)},
	} {
		got, err := content.Decode(test.data, test.encoding)
		assert.NoError(t, err, "Decode, %s of %.10q", test.encoding, test.data)
		assert.Equal(t, string(text), string(got), "Decode, %s of %.10q", test.encoding, test.data)
	}

	for _, encoding := range []string{"gzip", "zstd", "snappy", "lzma"} {
		_, err := content.Decode([]byte("plain text"), encoding)
		assert.ErrorIs(t, err, content.ErrEncoding, "Decode, %s of plain text", encoding)
	}
}

func TestDecodeLimitsDecompressedSize(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	zeros := make([]byte, content.MaxDecoded+1)
	for encoding, data := range map[string][]byte{"gzip": zipped(t, zeros), "snappy": snappy.Encode(nil, zeros)} {
		_, err := content.Decode(data, encoding)
		assert.ErrorIs(t, err, content.ErrEncoding, "Decode, %s", encoding)
	}
}

func TestJSONFieldsCanBeReadAndReplacedByPath(t *testing.T) {
	const data = `{ "a": {"b.c": [1, {"d": "x\ny"}]}, "n": 12345678901234567890, "*": true }`
	for name, want := range map[string]string{
		`.a."b.c"[1].d`: "x\ny", `.n`: "12345678901234567890", `."*"`: "true", `.a`: `{"b.c": [1, {"d": "x\ny"}]}`,
		`.a["b.c"][1].d`: "x\ny", `["*"]`: "true",
	} {
		field, err := content.ParseField(name)
		require.NoError(t, err)
		got, err := content.Field([]byte(data), field)
		assert.NoError(t, err, "Field, %s", name)
		assert.Equal(t, want, string(got), "Field, %s", name)

		changed, err := content.SetField([]byte(data), field, "a <b>")
		require.NoError(t, err)
		got, err = content.Field(changed, field)
		assert.NoError(t, err, "Field, %s changed", name)
		assert.Equal(t, "a <b>", string(got), "Field, %s changed", name)
	}

	for _, name := range []string{"", "a", ".", ".a..b", ".a[x]", ".a[]", `."a`, ".a[1", `.a["b`, `.a["b"`, `.a["b"]c`} {
		_, err := content.ParseField(name)
		assert.ErrorIs(t, err, content.ErrBadField, "ParseField(%q)", name)
	}
}

// FuzzFieldOfDiffCanBeParsed checks that the field name in a diff means the same as the quoted key.
func FuzzFieldOfDiffCanBeParsed(f *testing.F) {
	for _, key := range []string{"", "plain", "retention.ms", "a=b", `a"]b`, `a\b`, "-1", ":a", "*", "日", "\a\x7f", "\u202e", "\U000e0001"} {
		f.Add(key)
	}
	f.Fuzz(func(t *testing.T, key string) {
		quoted, err := json.Marshal(key)
		require.NoError(t, err, "Marshal(%q)", key)
		lines, ok := jsondiff.Diff(nil, []byte(`{`+string(quoted)+`:1}`))
		if !ok {
			return
		}
		name := strings.TrimSuffix(strings.TrimPrefix(lines[0], "+"), " 1")

		want, err := content.ParseField("." + string(quoted))
		require.NoError(t, err, "ParseField of the quoted key %s", quoted)
		got, err := content.ParseField(name)
		require.NoError(t, err, "ParseField(%q)", name)
		assert.Equal(t, want, got, "ParseField(%q)", name)
	})
}

// FuzzSetField checks that SetField always produces valid JSON.
func FuzzSetField(f *testing.F) {
	f.Add(`{"a":{"b":1}}`, "a", "b", "2")
	f.Add(`[1,2]`, "1", "x.y", `"q`)
	f.Add(``, "a b", "*", "")

	f.Fuzz(func(t *testing.T, data, first, second, value string) {
		quoted := func(s string) string { b, _ := json.Marshal(s); return "." + string(b) }
		field, err := content.ParseField(quoted(first) + quoted(second))
		if err != nil {
			return
		}

		changed, err := content.SetField([]byte(data), field, value)
		if err != nil {
			return
		}
		if !json.Valid(changed) {
			t.Errorf("SetField(%q, %s, %q) = %q, want valid JSON", data, field, value, changed)
		}
	})
}
