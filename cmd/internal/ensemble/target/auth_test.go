package target

import (
	"slices"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/data/aclparse"
)

func TestSplitIdentities(t *testing.T) {
	for value, want := range map[string][]string{
		"digest:@/a":                         {"digest:@/a"},
		"digest:@/a,sasl:env:B,x509":         {"digest:@/a", "sasl:env:B,x509"},
		"digest:@/a,b,digest:@/c":            {"digest:@/a,b", "digest:@/c"},
		"digest":                             {"digest"},
		"digest:env:A,digest:env:B,sasl:@/c": {"digest:env:A", "digest:env:B", "sasl:@/c"},
	} {
		if got := splitIdentities(value); !slices.Equal(got, want) {
			t.Errorf("%q: %q, want %q", value, got, want)
		}
	}
}

// FuzzSplitIdentities: nothing is lost, and a secret that has no place there is refused whole.
func FuzzSplitIdentities(f *testing.F) {
	for _, s := range []string{"digest:@/a,sasl:env:B", "digest:bob:pw,sasl:@x", ",", "a,:@", ""} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, value string) {
		parts := splitIdentities(value)
		if strings.Join(parts, ",") != value {
			t.Errorf("%q became %q", value, parts)
		}
		for _, p := range parts {
			_, where, named := strings.Cut(p, ":")
			if err := CheckAuth(p); err == nil && named && !aclparse.IsSecretReference(where) {
				t.Errorf("%q: %q is accepted", value, p)
			}
		}
	})
}
