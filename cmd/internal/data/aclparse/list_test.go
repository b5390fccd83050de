package aclparse

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/ops"
)

func readList(list string) (printed []string, warnings string, err error) {
	entries, err := ParseLists([]string{list}, fixedPassword, func(warning string) { warnings += warning })
	for _, e := range entries {
		printed = append(printed, ops.FormatACL(e))
	}
	return printed, warnings, err
}

func TestFormattedACLListRoundTrip(t *testing.T) {
	want := []string{
		"sasl:kafka:cdrwa", "sasl:zk/host@REALM:r", "custom:team:rw", "x509:CN=Ann Lee, O=a:r", "world:anyone:", "sasl:nobody:",
		"ip:10.0.0.0/8:r", "ip:fe80:::", "digest:" + ops.DigestID("bob", "secret") + ":",
	}
	for _, separator := range []string{"\n", "\r\n", "\n\n  ", ",", ", ", " ", ";", "\n/a b\t"} {
		got, warnings, err := readList(strings.Join(want, separator) + "\n")
		assert.NoError(t, err, "ParseLists, separator %q", separator)
		assert.Equal(t, want, got, "ParseLists, separator %q: parsed entries", separator)
		assert.Empty(t, warnings, "ParseLists, separator %q: warnings", separator)
	}
}

func TestParseListsDoesNotSplitAnIdentityThatContainsASpace(t *testing.T) {
	for _, entry := range []string{
		"digest:" + ops.DigestID("ada lovelace", "secret") + ":r", "digest:" + ops.DigestID("web auth", "secret") + ":r",
		"x509:CN=client auth:rw", "sasl:a b:r",
	} {
		want := []string{"sasl:a:cdrwa", entry, "world:anyone:r"}
		got, _, err := readList("sasl:a " + entry + "\nworld:anyone:r")
		assert.NoError(t, err, "ParseLists, %s", entry)
		assert.Equal(t, want, got, "ParseLists, %s: parsed entries", entry)
	}
}

// In "ip:fe80::1:cda", the suffix "cda" could be either the permissions or the last group of the address.
func TestParserWarnsIfACLPermissionsCouldBePartOfIPv6Address(t *testing.T) {
	for _, entry := range []string{"ip:::1:a", "ip:fe80::1:cda"} {
		got, warnings, err := readList(entry)
		assert.NoError(t, err, "ParseLists, %s", entry)
		assert.Equal(t, []string{entry}, got, "ParseLists, %s: parsed entries", entry)
		assert.NotEmpty(t, warnings, "ParseLists, %s: warnings", entry)
	}
	_, warnings, err := readList("ip:::1:a:cdrwa")
	assert.NoError(t, err, "ParseLists of the suggested form")
	assert.Empty(t, warnings, "ParseLists of the suggested form: warnings")
}

func TestMistypedACLEntryCausesErrorOrWarning(t *testing.T) {
	for _, list := range []string{
		"", "sasl:kafka:all", "sasl:kafka:RW", "sasl:kafka:rwx", "sasl:kafka:r,w", "sasl:kafka:r,", "x509:CN=a:read", "sasl:kafka:",
		"world:anyone:", "digest:bob:x:r", "/a\tsasl:a:r\n/b\tsasl:b:r",
		"digest:ann:" + strings.Repeat("A", 43) + "=:r", // this value is ambiguous: it could be a SHA-256 hash or a base64 password
		"digest:ann:" + strings.Repeat("0f", 32) + ":r",
	} {
		if got, _, err := readList(list); err == nil {
			t.Errorf("ParseLists(%q) = %q, want an error", list, got)
		}
	}

	for _, list := range []string{
		"sasl:kafka:hunter2", "sasl:kafka:hunter2:r", "sasl:kafka,bob:r", "sasl:kafka:31", "x509:CN=a:cdrwq", "auth:r", "auth::read",
		"x509:CN=system:admin",
	} {
		_, warnings, err := readList(list)
		assert.NoError(t, err, "ParseLists(%q)", list)
		assert.NotEmpty(t, warnings, "ParseLists(%q): warnings", list)
		assert.NotContains(t, warnings, "hunter2", "ParseLists(%q): warnings", list)
	}
}

func FuzzNoNameSilentlyContainsAnEntry(f *testing.F) {
	for _, seed := range []string{"sasl:a:r\nsasl:b:r", "sasl:a world:anyone", "/a\tx509:CN=a,O=b:r", "sasl:a:r|sasl:b"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, list string) {
		printed, warnings, _ := readList(list)
		for _, entry := range printed {
			assert.NotContains(t, entry, "\n", "entry %q parsed from %q", entry, list)
			if warnings == "" && strings.HasPrefix(entry, "sasl:") {
				assert.LessOrEqual(t, strings.Count(entry, ":"), 2, "entry %q parsed from %q", entry, list)
			}
		}
	})
}

func TestParseListsRejectsALineThatIsNotAnACLEntry(t *testing.T) {
	t.Parallel()
	_, err := ParseLists([]string{"world:anyone:r\nstray\n"}, nil, nil)
	assert.ErrorIs(t, err, ErrInvalidEntry, "ParseLists error for a stray line")
}

func TestValidX509ACLEntriesAreParsedWithoutWarnings(t *testing.T) {
	for _, entry := range []string{"x509:CN=system:node:a1:cdrwa", "x509:CN=system:node:a-1,O=system:nodes:r", "x509:CN=web auth:r"} {
		for _, separator := range []string{",", " ", ";"} {
			want := []string{entry, "world:anyone:cdrwa"}
			list := strings.Join(want, separator)
			got, warnings, err := readList(list)
			assert.NoError(t, err, "ParseLists, %s", list)
			assert.Equal(t, want, got, "ParseLists, %s: parsed entries", list)
			assert.Empty(t, warnings, "ParseLists, %s: warnings", list)
		}
	}
}
