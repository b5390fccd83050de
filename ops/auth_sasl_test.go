package ops

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/wire"
)

// The challenge was recorded from Apache ZooKeeper 3.9.
func TestDigestResponseEscapesUserAndOmitsPassword(t *testing.T) {
	t.Parallel()
	const challenge = `realm="zk-sasl-md5",nonce="kq3SDUAsdPBTmHTrBxHDMPdJuZ0NOyPJRaMTnsLv",charset=utf-8,algorithm=md5-sess`
	response, proof, err := answerDigest(challenge, "c", `a"b`, "secret")
	assert.NoError(t, err, "answerDigest")
	assert.Contains(t, response, `username="a\"b"`, "answerDigest: user name in the response")
	assert.NotContains(t, response+proof, "secret", "answerDigest: the response and proof must omit the password")
	for _, bad := range []string{"", "realm=x", `nonce="`} {
		_, _, err := answerDigest(bad, "c", "a", "b")
		assert.Error(t, err, "answerDigest(%q)", bad)
	}
}

// FuzzAnswerDigest checks that a DIGEST-MD5 response echoes the server's nonce and realm. The client's digest and the
// digest expected from the server must both be derived from the password.
func FuzzAnswerDigest(f *testing.F) {
	for _, s := range []string{`realm="r",nonce="n"`, `nonce="\"\\"`, `nonce=a,realm=" "`, "nonce", `nonce="é",nc=7,username=x`} {
		f.Add(s, "bob")
	}

	f.Fuzz(func(t *testing.T, challenge, user string) {
		response, proof, err := answerDigest(challenge, "c", user, "password of it")
		if err != nil {
			return
		}

		asked, err := wire.ParseDigest(challenge)
		require.NoError(t, err)
		f, err := wire.ParseDigest(response)
		require.NoError(t, err, "response to the challenge %q", challenge)

		require.Equal(t, user, f["username"], "response to the challenge %q: user name", challenge)
		require.Equal(t, asked["nonce"], f["nonce"], "response to the challenge %q: nonce", challenge)
		require.Equal(t, asked["realm"], f["realm"], "response to the challenge %q: realm", challenge)
		require.Equal(t, "00000001", f["nc"], "response to the challenge %q: nonce count", challenge)
		assert.Equal(t, f.Proof("AUTHENTICATE", "password of it"), f["response"], "proofs for the challenge %q", challenge)
		assert.Equal(t, f.Proof("", "password of it"), proof, "proofs for the challenge %q", challenge)
		assert.NotEqual(t, f["response"], proof, "proofs for the challenge %q", challenge)
	})
}
