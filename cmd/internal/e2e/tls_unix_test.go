//go:build linux || darwin

package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

// TLS can be configured with a connection context, flags or environment variables, and a child process of 'lock run'
// must inherit the settings. Each misconfiguration must produce a clear error.
func TestCommandsConnectOverTLS(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	certs := wiretest.Certificates(t)
	home := t.TempDir()
	ports := cmdtest.FreePorts(t, 2)
	cfg := filepath.Join(home, "zoo.cfg")
	text := fmt.Sprintf("dataDir=%s\nclientPort=%d\nsecureClientPort=%d\nssl.keyStore.location=%s\nssl.trustStore.location=%s\nssl.clientAuth=need\n",
		home, ports[0], ports[1], certs+"/server.pem", certs+"/ca.pem")
	require.NoError(t, os.WriteFile(cfg, []byte(text), 0o600))
	cmdtest.StartServer(t, home, cfg)

	plain, secure := fmt.Sprint("127.0.0.1:", ports[0]), fmt.Sprint("127.0.0.1:", ports[1])
	pair := fmt.Sprintf("tls_ca: %s/ca.pem, tls_cert: %s/client.pem", certs, certs)
	for name, k := range map[string]struct{ context, line, want string }{
		"context":                            {"{servers: ['" + secure + "'], " + pair + "}", `"$0" exists /zookeeper && echo yes`, "yes"},
		"under a lock":                       {"{servers: ['" + secure + "'], " + pair + "}", `"$0" lock run /l -- "$0" exists /zookeeper && echo yes`, "yes"},
		"flags":                              {"{servers: [a]}", `"$0" -z ` + secure + ` --tls-ca ` + certs + `/ca.pem --tls-cert ` + certs + `/client.pem exists /zookeeper && echo yes`, "yes"},
		"environment variables":              {"{servers: [a]}", `ZOOCTL_CONTEXT= ZOOCTL_SERVERS=` + secure + ` ZOOCTL_TLS_CA=` + certs + `/ca.pem ZOOCTL_TLS_CERT=` + certs + `/client.pem "$0" exists /zookeeper && echo yes`, "yes"},
		"from another directory":             {"{servers: [a]}", `cd ` + certs + `; "$0" -z ` + secure + ` --tls-ca ca.pem --tls-cert client.pem --tls-versions TLSv1.2 lock run /m -- sh -c 'cd /; "$0" exists /zookeeper && echo yes $ZOOCTL_TLS_VERSIONS' "$0"`, "yes TLSv1.2"},
		"not inherited for another ensemble": {"{servers: ['" + secure + "'], " + pair + "}", `"$0" lock run /n -- "$0" -z ` + plain + ` exists /zookeeper && echo yes`, "yes"},
		"shared cipher suite":                {"{servers: ['" + secure + "'], " + pair + ", tls_ciphers: TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384}", `"$0" exists /zookeeper && echo yes`, "yes"},
		"no shared cipher suite":             {"{servers: ['" + secure + "'], " + pair + ", tls_ciphers: TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384}", `"$0" exists /`, "do not agree on a TLS version and cipher suite"},
		"cipher suite of wrong version":      {"{servers: ['" + secure + "'], " + pair + ", tls_versions: TLSv1.2, tls_ciphers: TLS_AES_128_GCM_SHA256}", `"$0" exists /`, "none of the allowed cipher suites works with an allowed TLS version"},
		"old version":                        {"{servers: ['" + secure + "'], tls_versions: TLSv1.1}", `"$0" exists /; echo $?`, "expected TLSv1.2 or TLSv1.3\nhint: example: zooctl exists /app/ready && ./start.sh\n64\n"},
		"password of the trust store":        {"{servers: ['" + secure + "'], tls_ca: ../../../internal/auth/keystore/testdata/trust.p12, tls_password: 'env:KEY', tls_ca_password: 'env:TRUST'}", `KEY=other TRUST=apassword "$0" exists /`, "cannot verify the server certificate: x509"},
		"plaintext on TLS port":              {"{servers: ['" + secure + "']}", `"$0" exists /; echo $?`, "connect " + secure + ": no server can be reached: the server expects TLS on this port\nhint: --tls "},
		"TLS on plaintext port":              {"{servers: ['" + plain + "'], " + pair + "}", `"$0" exists /; echo $?`, "the server does not use TLS on this port\nhint: --tls=false "},
		"TLS off":                            {"{servers: ['" + plain + "'], " + pair + "}", `"$0" --tls=false exists /zookeeper && echo yes`, "yes"},
		"unknown issuer":                     {"{servers: ['" + secure + "'], tls: true}", `SSL_CERT_FILE=/dev/null SSL_CERT_DIR=/none "$0" exists /; echo $?`, "certificate signed by unknown authority\nhint: --tls-ca "},
		"missing file":                       {"{servers: ['" + secure + "'], tls_ca: /none}", `"$0" exists /; echo $?`, "--tls-ca /none: no such file or directory\n66\n"},
		"invalid key store":                  {"{servers: ['" + secure + "'], tls_ca: " + cfg + "}", `"$0" exists /; echo $?`, "zoo.cfg: not a PEM, PKCS12 or JKS file\n"},
		"no certificate":                     {"{servers: ['" + secure + "'], tls_ca: " + certs + "/ca.pem}", `"$0" exists /; echo $?`, "the server requires a client"},
		"password needed":                    {"{servers: ['" + secure + "'], tls_ca: ../../../internal/auth/keystore/testdata/trust.p12}", `"$0" exists /; echo $?`, "trust.p12: there is no terminal to prompt for it\nhint: use @FILE "},
	} {
		t.Run(name, func(t *testing.T) {
			out, _ := cmdtest.ScriptInContext(t, k.context, k.line).CombinedOutput() // ignore the exit code, because the output is checked below
			assert.Contains(t, string(out), k.want, "output of %s", k.line)
		})
	}
}
