package ops

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestParseServers(t *testing.T) {
	t.Parallel()
	for in, want := range map[string]string{
		"a":                "[a:2181]",
		"a:1,b:2/x/y":      "[a:1 b:2]/x/y",
		"127.0.0.1/":       "[127.0.0.1:2181]",
		"[::1]:5,::1, h:7": "[[::1]:5 [::1]:2181 h:7]",
		"[::1":             "[[::1]:2181]",
		"":                 "error: must not be empty",
		"a:0":              "error: expected a port",
		"a:b":              "error: expected a port",
		":1":               "error: the host is missing",
		"a,,b":             "error: must not be empty",
		"a/x//y":           "error: must not contain an empty component",
		"a/x/":             "error: must not end with /",
		"a:1:2:3:g":        "error: expected HOST:PORT",
		"a b":              "error: expected HOST:PORT",
	} {
		checkServers(t, in, want)
	}
}

// Users paste connection strings from the configuration of other programs, so the parser must accept the formats
// that those programs use.
func TestParseServersAcceptsURLSchemesSemicolonsAndRepeatedChroot(t *testing.T) {
	t.Parallel()
	for in, want := range map[string]string{
		"a/prod,b/prod":                "[a:2181 b:2181]/prod",
		"b:1/prod, a:2/prod":           "[b:1 a:2]/prod",
		"a/,b/":                        "[a:2181 b:2181]",
		"a;b:1/prod":                   "[a:2181 b:1]/prod",
		"a, b ; c":                     "[a:2181 b:2181 c:2181]",
		"zk://a,b/prod":                "[a:2181 b:2181]/prod",
		"zookeeper://a:1/p,ZK://b:1/p": "[a:1 b:1]/p",
		"a/prod,b":                     "error: put the chroot after the last server: a:2181,b:2181/prod",
		"a/;mode=zk;namespace=hive":    "error: mode is a parameter, not a server",
		"a/prod,b/test":                "error: /prod and /test",
		"a/,b/prod":                    "error: / and /prod",
		"http://a:2181":                "error: http:// is not a supported scheme",
	} {
		checkServers(t, in, want)
	}
}

func TestParseServersReadsIPv6WithAPort(t *testing.T) {
	t.Parallel()
	for in, want := range map[string]string{
		"::1:2181":               "[[::1]:2181]",
		"::1:2182,::1:12183":     "[[::1]:2182 [::1]:12183]",
		"2001:db8::7:2181/x":     "[[2001:db8::7]:2181]/x",
		"2001:db8::7:21811":      "[[2001:db8::7]:21811]",
		"2001:db8::7:1234":       "[[2001:db8::7:1234]:2181]",
		"1:2:3:4:5:6:7:8":        "[[1:2:3:4:5:6:7:8]:2181]",
		"1:2:3:4:5:6:7:2181":     "[[1:2:3:4:5:6:7:2181]:2181]",
		"1:2:3:4:5:6:7:8:99":     "[[1:2:3:4:5:6:7:8]:99]",
		"[::1:2181]":             "[[::1:2181]:2181]",
		"fe80::1%eth0":           "[[fe80::1%eth0]:2181]",
		"[fe80::1%eth0]:5,h:7/x": "[[fe80::1%eth0]:5 h:7]/x",
	} {
		checkServers(t, in, want)
	}
}

func TestParseServersErrorOmitsPassword(t *testing.T) {
	t.Parallel()
	for _, in := range []string{"zk://bob:hunter2@a:2181/x", "bob:hunter2@a", "a,bob:hunter2@b", "dns-srv://bob:hunter2@a", "dns-srv://bob:hunter2/x@a"} {
		_, _, err := ParseServers(in)
		require.Error(t, err, "ParseServers(%q)", in)
		assert.NotContains(t, err.Error(), "hunter2", "ParseServers(%q)", in)
		assert.ErrorContains(t, err, "--auth", "ParseServers(%q)", in)
	}
}

func TestParseServersKeepsTheNameOfSRVRecords(t *testing.T) {
	t.Parallel()
	for in, want := range map[string]string{
		"dns-srv://_zk._tcp.a.test": "[dns-srv://_zk._tcp.a.test]",
		" DNS-SRV://a.test./x/y ":   "[dns-srv://a.test.]/x/y",
		"dns-srv://a/":              "[dns-srv://a]",
		"dns-srv://a/x:y@z":         "[dns-srv://a]/x:y@z",
		"dns-srv:2181/x":            "[dns-srv:2181]/x",
		"dns-srv://":                "error: expected a DNS name",
		"dns-srv:///x":              "error: expected a DNS name",
		"dns-srv://a..test":         "error: expected a DNS name",
		"dns-srv://a b":             "error: expected a DNS name",
		"dns-srv://a:2181":          "error: without a port",
		"dns-srv://a/x/":            "error: chroot /x/",
		"dns-srv://a,b":             "error: cannot be part of a list",
		"b; dns-srv://a":            "error: cannot be part of a list",
	} {
		checkServers(t, in, want)
	}
}

func checkServers(t *testing.T, in, want string) {
	t.Helper()
	servers, chroot, err := ParseServers(in)
	if text, ok := strings.CutPrefix(want, "error: "); ok {
		assert.ErrorContains(t, err, text, "ParseServers(%q)", in)
		return
	}
	assert.NoError(t, err, "ParseServers(%q)", in)
	assert.Equal(t, want, fmt.Sprint(servers)+chroot, "ParseServers(%q)", in)
}

// FuzzParseServers checks that the parsed addresses are valid, that the result survives a round trip, and that the
// chroot does not depend on the order of the servers.
func FuzzParseServers(f *testing.F) {
	for _, seed := range []string{"a:1,b:2/x/y", "a/prod,b/prod", "a/prod,b", "zk://a;b/p", "::1:2181,[::1]:5", "fe80::1%eth0", "a, b", "x@y", "a//", "[[]]:1"} {
		f.Add(seed)
	}
	for _, seed := range []string{"dns-srv://_zk._tcp.a/x", "DNS-SRV://a./", "dns-srv://a:1", "dns-srv://a/x,b", "zk://dns-srv://a", "dns-srv://a/x@y"} {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, in string) {
		servers, chroot, err := ParseServers(in)
		if err != nil {
			return
		}

		for _, s := range servers {
			if name, isSRV := strings.CutPrefix(s, "dns-srv://"); isSRV {
				assert.Len(t, servers, 1, "servers parsed from %q", in)
				assert.Regexp(t, `^[\w.-]+$`, name, "SRV name parsed from %q", in)
				continue
			}

			host, port, err := net.SplitHostPort(s)
			assert.NoError(t, err, "server %q parsed from %q", s, in)
			assert.NotEmpty(t, host, "server %q parsed from %q", s, in)
			assert.NotEmpty(t, port, "server %q parsed from %q", s, in)
		}
		if chroot != "" {
			assert.NoError(t, CheckPath(chroot), "chroot parsed from %q", in)
		}

		again, root, err := ParseServers(strings.Join(servers, ",") + chroot)
		assert.NoError(t, err, "round trip of %q", in)
		assert.Equal(t, servers, again, "round trip of %q", in)
		assert.Equal(t, chroot, root, "round trip of %q", in)

		parts := strings.FieldsFunc(in, func(r rune) bool { return r == ',' || r == ';' })
		slices.Reverse(parts)
		_, root, err = ParseServers(strings.Join(parts, ","))
		if err == nil {
			assert.Equal(t, chroot, root, "chroot of %q in reverse order", in)
		}
	})
}
