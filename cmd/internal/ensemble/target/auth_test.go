package target

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/data/aclparse"
	_ "github.com/zooctl/zooctl/internal/testutil/testenv"
)

func TestSplitIdentities(t *testing.T) {
	for value, want := range map[string][]string{
		"digest:@/a":                         {"digest:@/a"},
		"digest:@/a,sasl:env:B,x509":         {"digest:@/a", "sasl:env:B,x509"},
		"digest:@/a,b,digest:@/c":            {"digest:@/a,b", "digest:@/c"},
		"digest":                             {"digest"},
		"digest:env:A,digest:env:B,sasl:@/c": {"digest:env:A", "digest:env:B", "sasl:@/c"},
	} {
		assert.Equal(t, want, splitIdentities(value), "splitIdentities(%q)", value)
	}
}

// FuzzSplitIdentities checks that splitting a comma-separated list of credentials loses no text, and that CheckAuth
// rejects any credential that contains a literal password.
func FuzzSplitIdentities(f *testing.F) {
	for _, s := range []string{"digest:@/a,sasl:env:B", "digest:bob:pw,sasl:@x", ",", "a,:@", ""} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, value string) {
		parts := splitIdentities(value)
		assert.Equal(t, value, strings.Join(parts, ","), "rejoined result of splitIdentities")
		for _, p := range parts {
			_, where, named := strings.Cut(p, ":")
			if err := CheckAuth(p); err == nil && named && !aclparse.IsSecretReference(where) {
				t.Errorf("CheckAuth(%q) succeeded for a part of %q, want an error", p, value)
			}
		}
	})
}
