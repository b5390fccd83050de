package aclparse

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/ops"
)

func readList(list string) (printed []string, warnings string, err error) {
	entries, err := ParseLists([]string{list}, fixedPassword, func(warning string) { warnings += warning })
	for _, e := range entries {
		printed = append(printed, ops.FormatACL(e))
	}
	return printed, warnings, err
}

func TestPrintedEntriesAreReadBack(t *testing.T) {
	want := []string{
		"sasl:kafka:cdrwa", "sasl:zk/host@REALM:r", "custom:team:rw", "x509:CN=Ann Lee, O=a:r", "world:anyone:", "sasl:nobody:",
		"ip:10.0.0.0/8:r", "ip:fe80:::", "digest:" + ops.DigestID("bob", "secret") + ":",
	}
	for _, separator := range []string{"\n", "\r\n", "\n\n  ", ",", ", ", " ", ";", "\n/a b\t"} {
		got, warnings, err := readList(strings.Join(want, separator) + "\n")
		if !slices.Equal(got, want) || warnings != "" || err != nil {
			t.Errorf("separator %q: got %q, %q, %v", separator, got, warnings, err)
		}
	}
}

func TestNameWithASpaceIsNotSplit(t *testing.T) {
	for _, entry := range []string{
		"digest:" + ops.DigestID("ada lovelace", "secret") + ":r", "digest:" + ops.DigestID("web auth", "secret") + ":r",
		"x509:CN=client auth:rw", "sasl:a b:r",
	} {
		want := []string{"sasl:a:cdrwa", entry, "world:anyone:r"}
		if got, _, err := readList("sasl:a " + entry + "\nworld:anyone:r"); !slices.Equal(got, want) || err != nil {
			t.Errorf("%s: got %q, %v", entry, got, err)
		}
	}
}

func TestAmbiguousPrintedEntriesAreReadBackWithAWarning(t *testing.T) {
	for _, entry := range []string{"ip:::1:a", "ip:fe80::1:cda"} {
		got, warnings, err := readList(entry)
		if !slices.Equal(got, []string{entry}) || warnings == "" || err != nil {
			t.Errorf("%s: got %q, %q, %v", entry, got, warnings, err)
		}
	}
	if got, warnings, err := readList("ip:::1:a:cdrwa"); warnings != "" || err != nil {
		t.Errorf("the suggested form: got %q, %q, %v", got, warnings, err)
	}
}

func TestMistypedEntryIsNeverSilent(t *testing.T) {
	for _, list := range []string{
		"", "sasl:kafka:all", "sasl:kafka:RW", "sasl:kafka:rwx", "sasl:kafka:r,w", "sasl:kafka:r,", "x509:CN=a:read", "sasl:kafka:",
		"world:anyone:", "digest:bob:x:r", "/a\tsasl:a:r\n/b\tsasl:b:r",
		"digest:ann:" + strings.Repeat("A", 43) + "=:r", // may be a base64 password
		"digest:ann:" + strings.Repeat("0f", 32) + ":r",
	} {
		if got, _, err := readList(list); err == nil {
			t.Errorf("%q is accepted as %q", list, got)
		}
	}
	for _, list := range []string{
		"sasl:kafka:hunter2", "sasl:kafka:hunter2:r", "sasl:kafka,bob:r", "sasl:kafka:31", "x509:CN=a:cdrwq", "auth:r", "auth::read",
		"x509:CN=system:admin",
	} {
		if _, warnings, err := readList(list); err != nil || warnings == "" || strings.Contains(warnings, "hunter2") {
			t.Errorf("%q: warnings %q, error %v", list, warnings, err)
		}
	}
}

func FuzzNoNameSilentlyContainsAnEntry(f *testing.F) {
	for _, seed := range []string{"sasl:a:r\nsasl:b:r", "sasl:a world:anyone", "/a\tx509:CN=a,O=b:r", "sasl:a:r|sasl:b"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, list string) {
		printed, warnings, _ := readList(list)
		for _, entry := range printed {
			if strings.Contains(entry, "\n") || (warnings == "" && strings.HasPrefix(entry, "sasl:") && strings.Count(entry, ":") > 2) {
				t.Errorf("%q contains the entry %q", list, entry)
			}
		}
	})
}

func TestStrayLineInAListIsAnInvalidEntry(t *testing.T) {
	t.Parallel()
	if _, err := ParseLists([]string{"world:anyone:r\nstray\n"}, nil, nil); !errors.Is(err, ErrInvalidEntry) {
		t.Errorf("got %v, want ErrInvalidEntry", err)
	}
}

func TestValidCertificateNamesAreAcceptedSilently(t *testing.T) {
	for _, entry := range []string{"x509:CN=system:node:a1:cdrwa", "x509:CN=system:node:a-1,O=system:nodes:r", "x509:CN=web auth:r"} {
		for _, separator := range []string{",", " ", ";"} {
			want := []string{entry, "world:anyone:cdrwa"}
			list := strings.Join(want, separator)
			if got, warnings, err := readList(list); !slices.Equal(got, want) || warnings != "" || err != nil {
				t.Errorf("%s: got %q, warnings %q, error %v; want %q", list, got, warnings, err, want)
			}
		}
	}
}
