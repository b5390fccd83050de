package ops

import (
	"strings"
	"testing"

	"github.com/zooctl/zooctl/ops/wire"
)

// TestAnswerDigest answers a challenge of Apache ZooKeeper 3.9.
func TestAnswerDigest(t *testing.T) {
	t.Parallel()
	const challenge = `realm="zk-sasl-md5",nonce="kq3SDUAsdPBTmHTrBxHDMPdJuZ0NOyPJRaMTnsLv",charset=utf-8,algorithm=md5-sess`
	response, proof, err := answerDigest(challenge, "c", `a"b`, "secret")
	if err != nil || !strings.Contains(response, `username="a\"b"`) || strings.Contains(response+proof, "secret") {
		t.Error(response, proof, err)
	}
	for _, bad := range []string{"", "realm=x", `nonce="`} {
		if _, _, err := answerDigest(bad, "c", "a", "b"); err == nil {
			t.Errorf("%q is answered", bad)
		}
	}
}

// FuzzAnswerDigest reads what a server sends: a response repeats the server's words so that they read
// the same, and proves no more than the password.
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
		if err != nil {
			t.Fatal(err)
		}
		f, err := wire.ParseDigest(response)
		if err != nil || f["username"] != user || f["nonce"] != asked["nonce"] || f["realm"] != asked["realm"] || f["nc"] != "00000001" {
			t.Fatalf("%q is answered with %q: %v", challenge, response, err)
		}
		if f["response"] != f.Proof("AUTHENTICATE", "password of it") || proof != f.Proof("", "password of it") || proof == f["response"] {
			t.Errorf("%q: wrong proofs in %q", challenge, response)
		}
	})
}
