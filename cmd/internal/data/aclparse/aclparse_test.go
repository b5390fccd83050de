package aclparse

import (
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/zk/selector"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

func fixedPassword(string, string) (string, error) { return "secret", nil }

func FuzzNoWordBecomesAHash(f *testing.F) {
	for _, seed := range []string{"digest:bob:pw", "digest:bob:@f:r", "digest:bob", "digest:bob:r", "digest::", "ip:[::1]:r", "world:anyone", "auth:"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		e, err := ParseAndHash(text, fixedPassword)
		if _, secret, _ := strings.Cut(e.ID, ":"); err == nil && e.Scheme == "digest" && !IsHash(secret) {
			t.Errorf("%q is read as %v", text, e)
		}
	})
}

func TestMapPrefersTheExactIdentityAndSwaps(t *testing.T) {
	old := ops.DigestID("bob", "old")
	long := "ann:" + strings.Repeat("A", 43) + "=" // SHA-256
	var m Map
	for _, text := range []string{"digest:" + old + "=sasl:a", "digest:bob=digest:" + long, "sasl:a=sasl:b", "sasl:b=sasl:a"} {
		if err := m.Add(text, fixedPassword, selector.New(nil)); err != nil {
			t.Fatal(err)
		}
	}
	acl := []wire.ACL{{Scheme: "digest", ID: old}, {Scheme: "digest", ID: "bob:x"}, {Scheme: "digest", ID: "bobby:x"}, {Scheme: "sasl", ID: "a"}}
	var got []string
	for _, e := range m.Apply(acl) {
		got = append(got, e.ID)
	}
	if want := "a " + long + " bobby:x b"; strings.Join(got, " ") != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestMapSaysWhyAnOldHasNoEffect(t *testing.T) {
	for texts, want := range map[string]string{
		"world:anyone:cdrwa=auth:":               "without permissions",
		"digest:bob:hunter2:r=auth:":             "without permissions",
		"ip:::1=auth:":                           "no ACL of the source",
		"world:anyone=auth: world:anyone=sasl:a": "world:anyone twice",
		"world:anyone=auth: world:anyone=auth:":  "",
	} {
		var m Map
		var got string
		tally := selector.New(func(warning string) { got += warning })
		for text := range strings.FieldsSeq(texts) {
			if err := m.Add(text, fixedPassword, tally); err != nil {
				t.Fatal(err)
			}
		}
		m.Apply(wire.WorldACL())
		tally.NameMisses()
		if !strings.Contains(got, want) || (want == "" && got != "") || strings.Contains(got, "hunter2") {
			t.Errorf("%s: got %q, want %q", texts, got, want)
		}
	}
}
