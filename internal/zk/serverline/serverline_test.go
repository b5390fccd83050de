package serverline

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var valid = map[string]Server{
	"a:1:2":                   {Peers: []Peer{{"a", 1, 2, false}}},
	"a:1:2:OBSERVER;3":        {Peers: []Peer{{"a", 1, 2, true}}, Client: &Address{Port: 3}},
	"a:1:2|b:3:4:participant": {Peers: []Peer{{"a", 1, 2, false}, {"b", 3, 4, false}}},
	"[::1]:1:2;;[::]:4":       {Peers: []Peer{{"::1", 1, 2, false}}, Secure: &Address{"::", true, 4}},
}

func TestParseAcceptsValidServerLinesAndRejectsMalformedOnes(t *testing.T) {
	for text, want := range valid {
		got, err := Parse(text)
		require.NoError(t, err, "Parse(%q)", text)
		assert.Equal(t, want, got, "Parse(%q)", text)
	}

	for _, text := range []string{"", "a:1", "a:1:1", "a:x:2", "a:1:2:x", "a:1:2:x:observer", "[::1:1:2", "a:1:2;b:c:3", "a:1:2|b:1:2:observer"} {
		_, err := Parse(text)
		require.Error(t, err, "Parse(%q)", text)
		assert.NotErrorIs(t, err, ErrPortRange, "Parse(%q)", text)
	}

	_, err := Parse("a:1:2;65536")
	assert.ErrorIs(t, err, ErrPortRange, "Parse with a port out of range")
}

func TestClientAddressesOmitsTLSAddresses(t *testing.T) {
	version, addresses := ClientAddresses("server.1=a:1:2;a:3;a:4\nserver.2=b:1:2;;b:4\nserver.3=c:1:2\nserver.4=d:1:2;[::1]:3\nversion=1f")
	assert.Equal(t, "1f", version, "version")
	assert.Equal(t, "a:3,[::1]:3", addresses, "addresses")
}

// FuzzRole checks that SplitConfig, which clients use, and Parse, which servers use, agree on whether a server is an
// observer.
func FuzzRole(f *testing.F) {
	for text := range valid {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		server, err := Parse(text)
		if err != nil || strings.Contains(text, "\n") {
			return
		}
		lines, _ := SplitConfig("server.1=" + text)
		require.Len(t, lines, 1, "SplitConfig of %q: lines", text)
		assert.Equal(t, server.Peers[0].Observer, lines[0].Observer, "SplitConfig of %q: Observer", text)
	})
}
