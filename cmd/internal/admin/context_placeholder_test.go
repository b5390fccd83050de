package admin_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testinput"
)

func TestPlaceholderForAStorePasswordIsNamed(t *testing.T) {
	t.Parallel()
	const right = "apassword"
	stores := filepath.ToSlash(must.Get(filepath.Abs("../../../internal/auth/keystore/testdata"))(t))
	testinput.Files(t, stores)

	for name, c := range map[string]struct {
		keyStore, keyPassword, trustPassword string
		flag                                 string // the flag that the note suggests
	}{
		"a variable":            {"server.p12", "${SECRET}", right, "--tls-password"},
		"a config provider":     {"server.jks", "${file:/etc/secrets:key}", right, "--tls-password"},
		"the trust store":       {"server.p12", right, "${env:SECRET}", "--tls-ca-password"},
		"both stores":           {"server.p12", "${env:SECRET}", "${env:SECRET}", "--tls-password"},
		"a missing store":       {"missing.p12", "${env:SECRET}", right, "--tls-password"},
		"only a wrong password": {"server.p12", "a${b}c", right, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			home := t.TempDir()
			properties, password := filepath.Join(home, "server.properties"), filepath.Join(home, "password")
			cmdtest.WriteFile(t, password, right)
			cmdtest.WriteFile(t, properties, strings.Join([]string{
				"zookeeper.connect=127.0.0.1:1",
				"zookeeper.ssl.client.enable=true",
				"zookeeper.ssl.keystore.location=" + stores + "/" + c.keyStore,
				"zookeeper.ssl.keystore.password=" + c.keyPassword,
				"zookeeper.ssl.truststore.location=" + stores + "/trust.p12",
				"zookeeper.ssl.truststore.password=" + c.trustPassword,
			}, "\n"))

			add := func(flags ...string) string {
				args := append([]string{"context", "add", "kafka", "--from", properties}, flags...)
				output, err := cmdtest.Command(home, args...).CombinedOutput()
				require.NoError(t, err, "%q: %s", args, output)
				return string(output)
			}

			output := add()
			if c.flag == "" {
				assert.Contains(t, output, "the password is wrong", "output of context add")
				assert.NotContains(t, output, "placeholder", "output of context add")
				return
			}
			assert.Regexp(t, "placeholder.* --replace and "+c.flag+" env:VAR", output, "output of context add")
			assert.NotContains(t, output, "password is wrong", "output of context add")

			output = add("--replace", c.flag, "@"+password)
			assert.NotRegexp(t, "a .* placeholder|cannot use", output, "output of the suggested command")
		})
	}
}
