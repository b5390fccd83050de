package target

import (
	"crypto/tls"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/ops"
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
		a := Credentials{Getenv: func(string) string { return "" }}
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

func TestJavasSettingsAddToThoseOfZooctl(t *testing.T) {
	jaas := filepath.Join(t.TempDir(), "jaas.conf")
	if err := os.WriteFile(jaas, []byte("Client { a.DigestLoginModule required username=ann password=pw; };"), 0o600); err != nil {
		t.Fatal(err)
	}
	env := map[string]string{"JAVA_TOOL_OPTIONS": "-Dzookeeper.ssl.hostnameVerification=false -Djava.security.auth.login.config='" + jaas + "'"}
	a := Credentials{Getenv: func(name string) string { return env[name] }}
	digest := ops.Auth{Scheme: "digest", Data: []byte("bob:pw")}
	versions := []uint16{tls.VersionTLS13}
	cfg := ops.Config{TLS: &ops.TLS{Versions: versions}, Auth: []ops.Auth{{Scheme: "sasl", Data: []byte("eve:pw")}, digest}}
	want := ops.Config{TLS: &ops.TLS{Versions: versions, ServerName: "*"}, Auth: []ops.Auth{digest, {Scheme: "sasl", Data: []byte("ann:pw")}}}
	if err := a.ConfigureAsJava(&cfg); err != nil || !reflect.DeepEqual(cfg, want) {
		t.Errorf("%+v, %q, %v", cfg.TLS, cfg.Auth, err)
	}
}
