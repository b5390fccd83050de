package plaintext_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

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

func TestNormalizeStripsBOMAndCarriageReturnsFromTextButNotFromBinaryData(t *testing.T) {
	for file, want := range map[string]string{
		"\ufeffcert\r\n\ufeffkey\r\n": "cert\nkey\n",
		"\x30\x82\x02\r\n":            "\x30\x82\x02\r\n",
		"\xfe\xed\xfe\xed\x00\r\n":    "\xfe\xed\xfe\xed\x00\r\n",
	} {
		assert.Equal(t, want, string(plaintext.Normalize([]byte(file))), "Normalize(%q)", file)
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
