package plaintext_test

import (
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf16"

	"github.com/zooctl/zooctl/ops/plaintext"
)

func lines(r *plaintext.Reader) (list []string, err error) {
	for {
		line, err := r.Line()
		if errors.Is(err, io.EOF) {
			return list, nil
		}
		if err != nil {
			return list, err
		}
		list = append(list, string(line))
	}
}

// utf16Of encodes s with the high byte first, or the low byte.
func utf16Of(s string, high bool) string {
	var b []byte
	for _, u := range utf16.Encode([]rune(s)) {
		if high {
			b = append(b, byte(u>>8), byte(u))
		} else {
			b = append(b, byte(u), byte(u>>8))
		}
	}
	return string(b)
}

func TestSavedTextIsReadAsMeant(t *testing.T) {
	const text = "a b\r\nnaïve 😀\r\n\r\n-"
	want := []string{"a b", "naïve 😀", "", "-"}
	for name, saved := range map[string]string{
		"Unix":                      strings.ReplaceAll(text, "\r", ""),
		"Windows":                   text,
		"UTF-8 with a mark":         "\ufeff" + text,
		"UTF-16, low byte first":    utf16Of("\ufeff"+text, false),
		"UTF-16, high byte first":   utf16Of("\ufeff"+text, true),
		"an end at the last line":   text + "\r\n",
		"UTF-16 with a final end":   utf16Of("\ufeff"+text+"\n", false),
		"both kinds of ends, mixed": "a b\nnaïve 😀\r\n\n-",
	} {
		for how, in := range map[string]io.Reader{"whole": strings.NewReader(saved), "in bytes": iotest.OneByteReader(strings.NewReader(saved))} {
			if got, err := lines(plaintext.NewReader(in)); err != nil || !slices.Equal(got, want) {
				t.Errorf("%s, %s: %q %v", name, how, got, err)
			}
		}
		all, err := io.ReadAll(plaintext.NewReader(strings.NewReader(saved)))
		if got := strings.TrimSuffix(string(all), "\n"); err != nil || got != strings.Join(want, "\n") {
			t.Errorf("%s: all of it is %q %v", name, all, err)
		}
	}
}

func TestBytesOfFileNamesAreKept(t *testing.T) {
	const name = "caf\xe9 \xff\xfe" // Latin-1
	got, err := lines(plaintext.NewReader(strings.NewReader(name + "\n\xff\n\xef\n")))
	if err != nil || !slices.Equal(got, []string{name, "\xff", "\xef"}) {
		t.Errorf("%q %v", got, err)
	}
}

func TestUnclearTextIsRefused(t *testing.T) {
	for _, test := range []struct {
		name, text string
		utf8       bool
		want       string
	}{
		{"UTF-16 without a mark", utf16Of("a\nb\n", false), false, `line 1 contains a NUL byte, which text cannot contain; if the input is UTF-16 without a byte-order mark, convert it with 'iconv -f UTF-16LE -t UTF-8 FILE > NEW'`},
		{"UTF-16 cut off", utf16Of("\ufeffa\nbc", false)[:9], false, "line 2 is not valid UTF-16: the text is damaged or cut off"},
		{"Latin-1", "a\ncaf\xe9\n", true, `line 2 is not UTF-8: if it was saved as Windows-1252, convert it with 'iconv -f WINDOWS-1252 -t UTF-8 FILE > NEW'`},
		{"old Mac", "a\rb\r", false, `line 1 ends with CR alone (classic Mac OS line endings): convert the text with 'tr "\r" "\n" < FILE > NEW'`},
		{"binary", "a\nb\x00\n", false, `line 2 contains a NUL byte, which text cannot contain; if the input is UTF-16 without a byte-order mark, convert it with 'iconv -f UTF-16LE -t UTF-8 FILE > NEW'`},
	} {
		r := plaintext.NewReader(strings.NewReader(test.text))
		r.UTF8 = test.utf8
		if got, err := lines(r); !errors.Is(err, plaintext.ErrText) || err.Error() != test.want {
			t.Errorf("%s: %q\n%v\n%s", test.name, got, err, test.want)
		}
	}
	r := plaintext.NewReader(strings.NewReader("short\nlonger\n"))
	r.MaxLine = 5
	if got, err := lines(r); !errors.Is(err, plaintext.ErrTooLong) || len(got) != 1 || err.Error() != "line 2 has more than 5 bytes" {
		t.Errorf("%q %v", got, err)
	}
}

// TestFirstLineIsNotHeldBack: the first line is there before the second has come, however short
// it is.
func TestFirstLineIsNotHeldBack(t *testing.T) {
	in, out := io.Pipe()
	r := plaintext.NewReader(in)
	go func() { _, _ = out.Write([]byte("a\n")) }()
	if line, err := r.Line(); string(line) != "a" || err != nil || !r.Waits() {
		t.Errorf("%q %v", line, err)
	}
	_ = out.Close()
	if _, err := r.Line(); !errors.Is(err, io.EOF) {
		t.Error(err)
	}
}
