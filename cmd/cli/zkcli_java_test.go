package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestEverySpellingOfAPropertyTurnsTLSOn(t *testing.T) {
	const key = "zookeeper.client.secure"
	utf16 := strings.Join(strings.Split(key+"=true", ""), "\x00") + "\x00"
	for text, want := range map[string]string{
		key + "=true":                      "TLS",
		key + ": true":                     "TLS",
		"  " + key + "\tTRUE \r\n":         "TLS",
		"a=b\r" + key + "=\\\r  true":      "TLS",
		"\ufeff" + key + `=\u0074rue`:      "TLS",
		"# caf\xe9\n" + key + "=true":      "TLS",
		"zookeeper.ssl.client.enable True": "TLS",
		"! " + key + "=true":               "plain",
		key + "=true\n" + key + ":false":   "plain",
		"a=\\u12\n" + key + "=true":        "refused",
		"\xff\xfe" + utf16:                 "TLS",
		utf16:                              "refused",
	} {
		file := filepath.Join(t.TempDir(), "client.properties")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		a := App{Shell: &ShellState{Getenv: func(string) string { return "" }}}
		secure, err := a.JavaTLS(file, nil)
		got := "plain"
		if err != nil {
			got = "refused"
		} else if secure != nil {
			got = "TLS"
		}
		if got != want {
			t.Errorf("%q: %s (%v), want %s", text, got, err, want)
		}
	}
}
