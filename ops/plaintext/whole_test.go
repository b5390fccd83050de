package plaintext_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/ops/plaintext"
)

func TestSecretIsTheSameHoweverItWasSaved(t *testing.T) {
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
		if got := plaintext.Secret([]byte(file)); string(got) != want {
			t.Errorf("%q: %q", file, got)
		}
	}
}

func TestNormalizeJoinsTextsAndSparesBinaryData(t *testing.T) {
	for file, want := range map[string]string{
		"\ufeffcert\r\n\ufeffkey\r\n": "cert\nkey\n",
		"\x30\x82\x02\r\n":            "\x30\x82\x02\r\n",
		"\xfe\xed\xfe\xed\x00\r\n":    "\xfe\xed\xfe\xed\x00\r\n",
	} {
		if got := plaintext.Normalize([]byte(file)); string(got) != want {
			t.Errorf("%q: %q", file, got)
		}
	}
}

func TestInputOverTheLimitIsNotCut(t *testing.T) {
	if got, err := plaintext.ReadAll(strings.NewReader("abc"), 3); string(got) != "abc" || err != nil {
		t.Errorf("at the limit: %q, %v", got, err)
	}
	if got, err := plaintext.ReadAll(strings.NewReader("abcd"), 3); got != nil || !errors.Is(err, plaintext.ErrTooLarge) {
		t.Errorf("over the limit: %q, %v", got, err)
	}
}
