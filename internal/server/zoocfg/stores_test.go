package zoocfg_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server/zoocfg"
)

func TestServerTrustStoreReplacesSharedTrustStore(t *testing.T) {
	const tlsPort = "dataDir=/d\nsecureClientPort=2281\nssl.keyStore.location=/k\n"
	const shared = "\nssl.trustStore.location=/shared\nssl.trustStore.type=JKS\nssl.trustStore.passwordPath=/a"

	for lines, want := range map[string]zoocfg.Store{
		"ssl.server.trustStore.location=/own":                                                 {Location: "/own"},
		"ssl.server.trustStore.location=/own" + shared:                                        {Location: "/own"},
		"ssl.server.truststore.location=/own\nssl.server.trustStore.passwordPath=/b" + shared: {Location: "/own", Password: "b"},
		"ssl.server.trustStore.location=\nssl.server.trustStore.type=PEM" + shared:            {Location: "/shared", Type: "JKS", Password: "a"},
	} {
		got, warnings, err := parse(tlsPort+lines, files{"/a": "a\n", "/b": "b\n"})
		require.NoError(t, err, "parse %q", lines)
		assert.Empty(t, warnings, "warnings for %q", lines)
		assert.Equal(t, want, got.TLS.Trust, "trust store with %q", lines)
	}
}

func TestServerLineSetsTLSPort(t *testing.T) {
	const common = "dataDir=/d\ninitLimit=5\nsyncLimit=2\nssl.clientAuth=none\nssl.keyStore.location=/k\nssl.keyStore.passwordPath=/pw\n"
	const other = "\nserver.2=b:1:2;5;6"
	referenced := files{"/d/myid": "1", "/pw": "secret", "/m": "server.1=a:1:2:participant;0.0.0.0:3;0.0.0.0:4" + other}

	for lines, want := range map[string]struct{ client, secure *zoocfg.Address }{
		"server.1=a:1:2;3;4" + other:                      {&zoocfg.Address{Port: 3}, &zoocfg.Address{Port: 4}},
		"server.1=a:1:2;;[::1]:4" + other:                 {nil, &zoocfg.Address{Host: "::1", Port: 4}},
		"secureClientPort=4\nserver.1=a:1:2;;a:4" + other: {nil, &zoocfg.Address{Host: "a", Port: 4}},
		"secureClientPort=4\nserver.1=a:1:2;3" + other:    {&zoocfg.Address{Port: 3}, &zoocfg.Address{Port: 4}},
		"server.1=a:1:2;;4":                               {nil, &zoocfg.Address{Port: 4}}, // a standalone server
		"dynamicConfigFile=/m":                            {&zoocfg.Address{Host: "0.0.0.0", Port: 3}, &zoocfg.Address{Host: "0.0.0.0", Port: 4}},
	} {
		got, _, err := parse(common+lines, referenced)
		require.NoError(t, err, "parse %q", lines)
		assert.Equal(t, want.client, got.Client, "client address with %q", lines)
		assert.Equal(t, want.secure, got.Secure, "TLS address with %q", lines)
		assert.Equal(t, "secret", got.TLS.Key.Password, "key store password with %q", lines)
	}
}

func TestTLSPortOfAnotherMemberNeedsNoKeyStore(t *testing.T) {
	got, _, err := parse("dataDir=/d\ninitLimit=5\nsyncLimit=2\nserver.1=a:1:2;3\nserver.2=b:1:2;3;4", files{"/d/myid": "1"})
	require.NoError(t, err, "parse")
	assert.Nil(t, got.Secure, "TLS address")
}
