package target

import (
	"crypto/tls"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/ops"
)

func TestTLSSettingIsReadFromJavaPropertiesFileInEverySyntax(t *testing.T) {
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
		"a=\\u12\n" + key + "=true":        "rejected",
		"\xff\xfe" + utf16:                 "TLS",
		utf16:                              "rejected",
	} {
		file := filepath.Join(t.TempDir(), "client.properties")
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		a := Credentials{Getenv: func(string) string { return "" }}

		secure, err := a.JavaTLS(file, nil)
		got := "plain"
		if err != nil {
			got = "rejected"
		} else if secure != nil {
			got = "TLS"
		}

		assert.Equal(t, want, got, "JavaTLS for %q (error: %v)", text, err)
	}
}

func TestSettingsFromJVMOptionsAreMergedIntoConnectionConfig(t *testing.T) {
	jaas := filepath.Join(t.TempDir(), "jaas.conf")
	require.NoError(t, os.WriteFile(jaas, []byte("Client { a.DigestLoginModule required username=ann password=pw; };"), 0o600))
	env := map[string]string{"JAVA_TOOL_OPTIONS": "-Dzookeeper.ssl.hostnameVerification=false -Djava.security.auth.login.config='" + jaas + "'"}
	a := Credentials{Getenv: func(name string) string { return env[name] }}

	digest := ops.Auth{Scheme: "digest", Data: []byte("bob:pw")}
	versions := []uint16{tls.VersionTLS13}
	cfg := ops.Config{TLS: &ops.TLS{Versions: versions}, Auth: []ops.Auth{{Scheme: "sasl", Data: []byte("eve:pw")}, digest}}
	want := ops.Config{TLS: &ops.TLS{Versions: versions, ServerName: "*"}, Auth: []ops.Auth{digest, {Scheme: "sasl", Data: []byte("ann:pw")}}}

	err := a.ConfigureAsJava(&cfg)
	assert.NoError(t, err, "ConfigureAsJava")
	assert.Equal(t, want, cfg, "ConfigureAsJava: resulting configuration")
}
