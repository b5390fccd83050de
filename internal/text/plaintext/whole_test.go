package plaintext_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/text/plaintext"
)

func TestReadingASecretStripsByteOrderMarkAndTrailingNewlines(t *testing.T) {
	for file, want := range map[string]string{
		"a:b":                                 "a:b",
		"a:b\r":                               "a:b",
		"\ufeffa:b\r\n\r\n":                   "a:b",
		"a:b\n \t\n\n":                        "a:b",
		"\xff\xfea\x00:\x00b\x00\r\x00\n\x00": "a:b",
		"a:b \n":                              "a:b ",
		"a:\xe4\n":                            "a:\xe4",
		"":                                    "",
		"\ufeff\r\n":                          "",
	} {
		assert.Equal(t, want, string(plaintext.Secret([]byte(file))), "Secret(%q)", file)
	}
}

func TestSecretNormalizesLineEndingsOnlyInText(t *testing.T) {
	for file, want := range map[string]string{
		"a:b\r\nc\r\n":                   "a:b\nc",
		"a:\x01b\r\nc\n":                 "a:\x01b\r\nc",
		"a:\x00\n\ufeffb":                "a:\x00\n\ufeffb",
		utf16Of("\ufeffa:b\r\nc", false): "a:b\nc",
	} {
		assert.Equal(t, want, string(plaintext.Secret([]byte(file))), "Secret(%q)", file)
	}
}

func TestReadFileNormalizesLinesAndDecodeFileKeepsThem(t *testing.T) {
	name := filepath.Join(t.TempDir(), "file")
	for _, test := range []struct{ file, normalized, decoded string }{
		{"", "", ""},
		{"\ufeffcert\r\n\ufeffkey\r\n", "cert\nkey\n", "cert\r\n\ufeffkey\r\n"},
		{utf16Of("\ufeffключ\r\n\ufeff鍵\r\n", false), "ключ\n鍵\n", "ключ\r\n\ufeff鍵\r\n"},
		{"caf\xe9\r\n", "caf\xe9\n", "caf\xe9\r\n"},
		{"\xfe\xed\xfe\xed\x00\r\n", "\xfe\xed\xfe\xed\x00\n", "\xfe\xed\xfe\xed\x00\r\n"},
	} {
		require.NoError(t, os.WriteFile(name, []byte(test.file), 0o600))

		got, err := plaintext.ReadFile(name, 100)
		require.NoError(t, err, "ReadFile of %q", test.file)
		assert.Equal(t, []byte(test.normalized), got, "ReadFile of %q", test.file)

		got, err = plaintext.DecodeFile(name, 100)
		require.NoError(t, err, "DecodeFile of %q", test.file)
		assert.Equal(t, []byte(test.decoded), got, "DecodeFile of %q", test.file)
	}
}

func TestReadAllRejectsInputOverLimit(t *testing.T) {
	got, err := plaintext.ReadAll(strings.NewReader("abc"), 3)
	assert.NoError(t, err, "ReadAll at the limit")
	assert.Equal(t, "abc", string(got), "ReadAll at the limit")
	got, err = plaintext.ReadAll(strings.NewReader("abcd"), 3)
	assert.Nil(t, got, "ReadAll, over the limit")
	assert.ErrorIs(t, err, plaintext.ErrTooLarge, "ReadAll, over the limit")
}
