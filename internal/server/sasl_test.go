package server

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

func TestOnlyConfiguredSASLSuperUsersBypassACLs(t *testing.T) {
	t.Parallel()
	l := testport.Listen(t)
	s := must.Get(Start(Config{
		ID: 1, Peers: []Peer{{ID: 1}}, DataDir: t.TempDir(), Client: l, TickTime: 2 * time.Second,
		SASLUsers: map[string]string{"ann": "of ann", "bob": "of bob"}, SASLSupers: []string{"bob"},
	}))(t)
	t.Cleanup(func() {
		assert.NoError(t, s.Stop())
	})

	first := wiretest.Connect(t, l.Addr().String(), int32(testwait.SessionTimeout.Milliseconds()))
	private := wiretest.Create("/private", "", 0)
	private.ACL = []wire.ACL{{Perms: wire.PermAll, Scheme: "digest", ID: "eve:x"}}
	first.Must(wire.OpCreate, private)

	for user, want := range map[string]wire.Code{"ann": wire.CodeNoAuth, "bob": wire.CodeOK} {
		c := wiretest.Connect(t, l.Addr().String(), int32(testwait.SessionTimeout.Milliseconds()))
		var challenge wire.SASLToken
		d := wire.NewDecoder(c.Must(wire.OpSASL, &challenge).Body)
		challenge.Decode(&d)
		c.Must(wire.OpSASL, &wire.SASLToken{Token: saslResponse(t, string(challenge.Token), user, "of "+user)})
		assert.Equal(t, want, c.Call(wire.OpGetData, wiretest.Read("/private")).Err, "read a private znode as %s", user)
	}
}

// saslResponse returns a client's DIGEST-MD5 response to challenge.
func saslResponse(t testing.TB, challenge, user, password string) []byte {
	t.Helper()
	f := must.Get(wire.ParseDigest(challenge))(t)
	f["username"], f["cnonce"], f["nc"], f["digest-uri"] = user, "of the client", "00000001", "zookeeper/zk-sasl-md5"
	return fmt.Appendf(nil, `username="%s",realm="%s",nonce="%s",cnonce="%s",nc=%s,qop=auth,digest-uri="%s",response=%s`,
		user, f["realm"], f["nonce"], f["cnonce"], f["nc"], f["digest-uri"], f.Proof("AUTHENTICATE", password))
}

// FuzzDirectives checks that arbitrary DIGEST-MD5 input never authenticates a user, and that parsed directives survive
// a round trip through quoting.
func FuzzDirectives(f *testing.F) {
	for _, s := range []string{
		"", "a", "a=", `a="`, `a="\`, `a="\"",b=c`, ",, a = b ,", "a=1,a=2", `username="bob",realm="zk-sasl-md5",nc=00000001,response=0`,
		"username=\"\xff\u00e9\",authzid=bob", strings.Repeat("a=b,", 1000),
	} {
		f.Add(s)
	}

	f.Fuzz(func(t *testing.T, s string) {
		var x saslExchange
		users := map[string]string{"bob": "of bob", "": ""}
		_, user, err := x.step(nil, users)
		require.Empty(t, user, "the first SASL step must succeed without a user")
		require.NoError(t, err, "the first SASL step must succeed without a user")
		_, user, err = x.step([]byte(s), users)
		assert.Error(t, err, "the input %q authenticated the user %q", s, user)

		fields, err := wire.ParseDigest(s)
		if err != nil {
			return
		}

		var b strings.Builder
		for name, value := range fields {
			fmt.Fprintf(&b, `%s="%s",`, name, strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(value))
		}
		again, err := wire.ParseDigest(b.String())
		require.NoError(t, err, "parse %q after quoting it as %q", s, b.String())
		require.Len(t, again, len(fields), "parse %q after quoting it as %q", s, b.String())
		for name, value := range fields {
			assert.Equal(t, value, again[name], "directive %s of %q after quoting", name, s)
		}
	})
}
