package localcluster

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server/zoocfg"
)

func TestImageVariablesMustMatchTheConfiguration(t *testing.T) {
	plain := &zoocfg.Config{Client: &zoocfg.Address{Port: 2181}, Admin: zoocfg.Admin{Address: zoocfg.Address{Port: 8080}}, Text: "clientPort=2181"}
	// This configuration provides everything that the variables below ask for.
	full := &zoocfg.Config{
		Client: &zoocfg.Address{Port: 2182}, Secure: &zoocfg.Address{Port: 3181}, Metrics: &zoocfg.Address{Port: 7000},
		Admin: zoocfg.Admin{Address: zoocfg.Address{Port: 9090}}, Members: make([]zoocfg.Member, 3),
		SASLUsers: map[string]string{"app": "secret"}, Text: "clientPort=2182\nauthProvider.1=SASL",
	}

	for variable, want := range map[string]string{
		"ZOO_SERVERS=server.1=zk:2888:3888":                                 "",
		"ZOO_SERVERS=server.1=zk:2888:3888;2181\n":                          "",
		"ZOO_SERVERS=server.1=zk:2888:3888:participant;0.0.0.0:2181":        "",
		"ZOO_SERVERS=server.1=[::1]:2888:3888;[::]:2181":                    "",
		"ZOO_SERVERS=zk:2888:3888::1":                                       "",
		"ZOO_SERVERS=server.1=zk:2888:3888;2182":                            "port 2182",
		"ZOO_SERVERS=server.1=a:2888:3888;2181\nserver.2=b:2888:3888;2181":  "an ensemble of 2 servers",
		"ZOO_SERVERS=a:2888:3888,b:2888:3888, c:2888:3888":                  "an ensemble of 3 servers",
		"ZOO_SERVERS=a:2888:3888;b:2888:3888":                               "an ensemble of 2 servers",
		"ZOOKEEPER_SERVERS=a:2888:3888;10.0.0.2:2888:3888;[::1]:2888:3888":  "an ensemble of 3 servers",
		"ZOOKEEPER_SERVERS=a:2888:3888":                                     "",
		"ZOOKEEPER_SERVERS=a:2181,b:2181,[1:2:3::4]:2181,[1:2:3::5]:2181":   "",
		"ZOOKEEPER_SECURE_CLIENT_PORT=3181":                                 "port 3181",
		"ZOOKEEPER_CLIENT_PORT=2182":                                        "",
		"ZOO_CFG_clientPort=2181":                                           "",
		"ZOO_CFG_clientPort=2182":                                           "",
		"ZOO_CFG_secureClientPort=3181":                                     "",
		"ZOO_PORT=2181":                                                     "",
		"ZOO_PORT=tcp://192.0.2.1:2182":                                     "",
		"ZOO_PORT=2182":                                                     "port 2182",
		"ZOO_PORT_NUMBER=2182":                                              "port 2182",
		"ZOO_ADMIN_SERVER_PORT_NUMBER=8080":                                 "",
		"ZOO_ADMIN_SERVER_PORT_NUMBER=9090":                                 "port 9090",
		"ZOO_ENABLE_AUTH=no":                                                "",
		"ZOO_ENABLE_AUTH=Yes":                                               "SASL users (a JAAS file in JVMFLAGS)",
		"ZOO_TLS_PORT_NUMBER=3181":                                          "",
		"ZOO_TLS_CLIENT_ENABLE=true":                                        "a TLS port",
		"ZOO_ENABLE_PROMETHEUS_METRICS=1":                                   "a metrics port",
		"ZOO_ENABLE_QUORUM_AUTH=no":                                         "",
		"ZOO_TICK_TIME=500":                                                 "",
		"ZOO_CFG_EXTRA=clientPort=2181 snapCount=10 sslQuorum=false":        "",
		"ZOO_CFG_EXTRA=snapCount=10 clientPort=2182":                        "a value of clientPort",
		"ZOO_CFG_EXTRA=authProvider.1=SASL":                                 "a value of authProvider.1",
		"ZOO_CFG_EXTRA=server.1=a:2888:3888;2181 server.2=b:2888:3888;2181": "an ensemble of 2 servers",
	} {
		name, value, _ := strings.Cut(variable, "=")
		assert.Equal(t, want, unmetRequest(plain, name, value), "%q with the default configuration", variable)
		if want != "" {
			assert.Empty(t, unmetRequest(full, name, value), "%q with a matching configuration", variable)
		}
	}

	assert.NotEmpty(t, unmetRequest(full, "ZOO_ENABLE_QUORUM_AUTH", "yes"), "unmet request for SASL between servers")
	assert.NotEmpty(t, unmetRequest(full, "ZOO_TLS_PORT_NUMBER", "3182"), "unmet request for another TLS port")
}

func TestOnlyTheServerImageChecksImageVariables(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "zoo.cfg")
	text := "clientPort=0\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\ndataDir=" + filepath.ToSlash(dir)
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))

	serve := func(image, servers string) error {
		t.Setenv("ZOOCTL_SERVER_IMAGE", image)
		t.Setenv("ZOO_SERVERS", servers)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		return Serve(ctx, ServeOptions{Config: file, Log: t.Output(), Started: func(Served) { cancel() }})
	}

	t.Setenv("ZOO_MY_ID", "2")
	assert.NoError(t, serve("", "a:2888:3888,b:2888:3888"), "two members outside the image")
	assert.ErrorIs(t, serve("1", "a:2888:3888,b:2888:3888"), ErrConfig, "two members in the image")
	assert.NoError(t, serve("1", "a:2888:3888"), "one member in the image")
}

func TestOnlyTheServerImageReadsTheServerIDFromAVariable(t *testing.T) {
	in := zoocfg.Input{
		Text: "dataDir=/data\nclientPort=2181\ninitLimit=5\nsyncLimit=2\nserver.1=a:2888:3888\nserver.2=b:2888:3888",
		Read: func(string) (string, error) { return "", os.ErrNotExist },
	}
	t.Setenv("ZOO_MY_ID", "2")
	_, _, err := parseConfig(in)
	assert.ErrorContains(t, err, "myid file is missing", "outside the image")
	t.Setenv("ZOOCTL_SERVER_IMAGE", "1")
	zoo, _, err := parseConfig(in)
	require.NoError(t, err, "in the image")
	assert.Equal(t, 2, zoo.ID, "server ID in the image")
}

func TestClientPortIsAddedOnlyToTheDefaultConfiguration(t *testing.T) {
	shipped, err := os.ReadFile("../scripts/release/zoo.cfg")
	require.NoError(t, err)
	require.Equal(t, defaultImageConfig, strings.ReplaceAll(string(shipped), "\r", ""), "the image's zoo.cfg")

	for _, c := range []struct {
		value, addedLine string
		want             int
		ignored          bool
	}{
		{value: "32181", want: 32181},
		{value: `"32181"`, want: 32181},
		{value: "2181"},
		{value: "8080", ignored: true}, // the AdminServer has this port
		{value: "99999", ignored: true},
		{value: "tcp://192.0.2.1:2181", ignored: true},
		{value: "32181", addedLine: "snapCount=10", ignored: true},
	} {
		for _, name := range []string{confluentPort, bitnamiPortOverride} {
			t.Setenv(name, c.value)
			zoo, _, err := parseConfig(zoocfg.Input{Text: defaultImageConfig + c.addedLine, Read: func(string) (string, error) { return "", os.ErrNotExist }})
			require.NoError(t, err)
			var log strings.Builder
			s := serverRunner{logf: logger(&log), zooCfg: zoo}

			require.NoError(t, s.applyImageSettings(), "%+v", c)
			assert.Equal(t, c.want, s.extraPort, "second port for %s and %+v", name, c)
			assert.Equal(t, c.ignored, strings.Contains(log.String(), name), "whether the log %q names the variable for %+v", log.String(), c)

			t.Setenv(name, "")
		}
	}
}

func TestBitnamiPortIsServedOrRefused(t *testing.T) {
	for _, c := range []struct {
		name, port, override, addedLine string
		want                            int
		refused                         bool
	}{
		{name: "another port", port: "2182", want: 2182},
		{name: "quoted", port: `"2182"`, want: 2182},
		{name: "default port", port: "2181"},
		{name: "same override", port: "2182", override: "2182", want: 2182},
		{name: "override of the default port", port: "2181", override: "2183", want: 2183},
		{name: "two other ports", port: "2182", override: "2183", refused: true},
		{name: "port of the AdminServer", port: "8080", refused: true},
		{name: "custom zoo.cfg", port: "2182", addedLine: "snapCount=10", refused: true},
		{name: "matching custom zoo.cfg", port: "2181", addedLine: "snapCount=10"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Setenv("ZOO_PORT_NUMBER", c.port)
			t.Setenv("ZOO_CFG_clientPort", c.override)
			zoo, _, err := parseConfig(zoocfg.Input{Text: defaultImageConfig + c.addedLine, Read: func(string) (string, error) { return "", os.ErrNotExist }})
			require.NoError(t, err, "parsing zoo.cfg")

			var log strings.Builder
			s := serverRunner{logf: logger(&log), zooCfg: zoo}
			err = s.applyImageSettings()
			if c.refused {
				assert.ErrorContains(t, err, "ZOO_PORT_NUMBER asks for port "+c.port)
				return
			}

			require.NoError(t, err, "applying the variables")
			assert.Equal(t, c.want, s.extraPort, "second client port")
			assert.NotContains(t, log.String(), "ZOO_PORT_NUMBER", "the log of ignored variables")
		})
	}
}

func TestKubernetesServiceVariablesCauseNoWarning(t *testing.T) {
	for entry, want := range map[string]bool{
		"ZOOKEEPER_SERVICE_HOST=192.0.2.1":    false,
		"ZOOKEEPER_PORT=tcp://192.0.2.1:2181": false,
		"ZOOKEEPER_PORT_2181_TCP_PORT=2181":   false,
		"ZOOKEEPER_PORT=2182":                 true,
		"ZOOKEEPER_TICK_TIME=2000":            true,
	} {
		name, value, _ := strings.Cut(entry, "=")
		t.Setenv(name, value)
		assert.Equal(t, want, new(serverRunner).isUnapplied(name), "whether %s is logged as ignored", entry)
	}
}
