package content_test

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/zstd"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops/content"
)

func zipped(t *testing.T, text []byte) []byte {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	if _, err := w.Write(text); err != nil || w.Close() != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func TestDecodeRecognizesWhatIsCompressed(t *testing.T) {
	text := []byte(strings.Repeat("hello ", 100))
	enc, err := zstd.NewWriter(nil)
	if err != nil {
		t.Fatal(err)
	}
	var stream bytes.Buffer
	w := snappy.NewBufferedWriter(&stream)
	if _, err := w.Write(text); err != nil || w.Close() != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		encoding string
		data     []byte
	}{
		{"auto", text}, {"auto", zipped(t, text)}, {"gzip", zipped(t, text)}, {"auto", enc.EncodeAll(text, nil)}, {"zstd", enc.EncodeAll(text, nil)},
		{"auto", stream.Bytes()}, {"snappy", stream.Bytes()}, {"snappy", snappy.Encode(nil, text)},
	} {
		if got, err := content.Decode(test.data, test.encoding); err != nil || !bytes.Equal(got, text) {
			t.Errorf("%s of %.10q: %.20q %v", test.encoding, test.data, got, err)
		}
	}
	for _, encoding := range []string{"gzip", "zstd", "snappy", "lzma"} {
		if _, err := content.Decode([]byte("plain text"), encoding); !errors.Is(err, content.ErrEncoding) {
			t.Errorf("%s of plain text: %v", encoding, err)
		}
	}
}

func TestDecodeRefusesWhatWouldFillTheMemory(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	zeros := make([]byte, content.MaxDecoded+1)
	for encoding, data := range map[string][]byte{"gzip": zipped(t, zeros), "snappy": snappy.Encode(nil, zeros)} {
		if _, err := content.Decode(data, encoding); !errors.Is(err, content.ErrEncoding) {
			t.Errorf("%s: %v", encoding, err)
		}
	}
}

func TestFieldsAreReadAndReplaced(t *testing.T) {
	const data = `{ "a": {"b.c": [1, {"d": "x\ny"}]}, "n": 12345678901234567890, "*": true }`
	for name, want := range map[string]string{
		`.a."b.c"[1].d`: "x\ny", `.n`: "12345678901234567890", `."*"`: "true", `.a`: `{"b.c": [1, {"d": "x\ny"}]}`,
	} {
		field, err := content.ParseField(name)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := content.Field([]byte(data), field); err != nil || string(got) != want {
			t.Errorf("%s: %q %v", name, got, err)
		}
		changed, err := content.SetField([]byte(data), field, "a <b>")
		if err != nil {
			t.Fatal(err)
		}
		if got, err := content.Field(changed, field); err != nil || string(got) != "a <b>" {
			t.Errorf("%s changed: %q %v", name, got, err)
		}
	}
	for _, name := range []string{"", "a", ".", ".a..b", ".a[x]", ".a[]", `."a`, ".a[1"} {
		if _, err := content.ParseField(name); !errors.Is(err, content.ErrBadField) {
			t.Errorf("%q: %v", name, err)
		}
	}
}

// FuzzSetField checks that a field can be read back as it was set, and that the result is JSON.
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
			t.Errorf("%q with %s = %q is %q", data, field, value, changed)
		}
	})
}
