package aclparse

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/digest"
	"github.com/zooctl/zooctl/internal/zk/selector"
	"github.com/zooctl/zooctl/ops"
)

func fixedPassword(string, string) (string, error) { return "secret", nil }

func FuzzNoWordBecomesAHash(f *testing.F) {
	for _, seed := range []string{"digest:bob:pw", "digest:bob:@f:r", "digest:bob", "digest:bob:r", "digest::", "ip:[::1]:r", "world:anyone", "auth:"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		e, err := ParseAndHash(text, fixedPassword)
		if _, secret, _ := strings.Cut(e.ID, ":"); err == nil && e.Scheme == "digest" && !digest.IsHash(secret) {
			t.Errorf("ParseAndHash(%q) = %v, want a hashed password", text, e)
		}
	})
}

// A mapping for a full digest identity (user:hash) takes precedence over a mapping for the user name alone. Each ACL
// entry is mapped at most once, so two mappings can swap two identities.
func TestACLMappingPrefersExactIdentityOverUserName(t *testing.T) {
	old := ops.DigestID("bob", "old")
	long := "ann:" + strings.Repeat("A", 43) + "=" // SHA-256
	var m Map
	for _, text := range []string{"digest:" + old + "=sasl:a", "digest:bob=digest:" + long, "sasl:a=sasl:b", "sasl:b=sasl:a"} {
		require.NoError(t, m.Add(text, fixedPassword, selector.New(nil)))
	}

	acl := []wire.ACL{{Scheme: "digest", ID: old}, {Scheme: "digest", ID: "bob:x"}, {Scheme: "digest", ID: "bobby:x"}, {Scheme: "sasl", ID: "a"}}
	var got []string
	for _, e := range m.Apply(acl) {
		got = append(got, e.ID)
	}
	assert.Equal(t, "a "+long+" bobby:x b", strings.Join(got, " "), "identities after Apply")
}

func TestInvalidOrUnmatchedACLRewriteRuleCausesWarning(t *testing.T) {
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
			require.NoError(t, m.Add(text, fixedPassword, tally))
		}

		m.Apply(wire.WorldACL())
		tally.NameMisses()

		assert.Contains(t, got, want, "warnings for %s", texts)
		if want == "" {
			assert.Empty(t, got, "warnings for %s", texts)
		}
		assert.NotContains(t, got, "hunter2", "warnings for %s", texts)
	}
}
