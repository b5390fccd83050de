package unixcompat

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
)

func someFlags(name string) *pflag.Flag {
	takesValue := slices.Contains(strings.Fields("-o -z -e --depth --name --type --rounded-size --regex"), name)
	if takesValue || slices.Contains(strings.Fields("-h -l -i -r --empty --delete"), name) {
		return token.StubFlag(takesValue)
	}
	return nil
}

func translate(line string) (string, error) {
	words := strings.Fields(line)
	ours, err := Translate(words[0], someFlags, words[1:])
	return strings.Join(ours, " "), err
}

func TestFlagsOfUnixToolsAreTranslatedToZooctlFlags(t *testing.T) {
	for line, want := range map[string]string{
		"ls -lah /a":                          "-l --human-readable /a",
		"ls /a -h":                            "/a -h",
		"ls -lojson -z -h /a":                 "-l -o=json -z=-h /a",
		"ls -l=false --typo /a":               "-l=false --typo /a",
		"ls -- -t":                            "-- -t",
		"du -hd1 /a":                          "--human-readable --depth=1 /a",
		"du -a /a":                            "--depth=1000000 /a",
		"du -a -d 2":                          "--depth=2",
		"tree -L 2":                           "--depth=2",
		"grep -ni /a -e x":                    "-i x /a",
		"grep -e x /a -z":                     "-e=x /a -z",
		"find -name x -lo json":               "--name=x -l -o=json",
		"grep -e -x /a":                       "-- -x /a",
		"find /a ! --name keep --delete":      "/a --not=name=keep --delete",
		"find /a -not -empty -a -size -2k":    "/a --not=empty --rounded-size=-2k",
		"find /a ! ! -name ! -maxdepth 1":     "/a --name=! --depth=1",
		"find -exec test ! -d {} ; -o json":   "-o=json -- test ! -d {}",
		"find /a --regex ( -- find -name x !": "/a --regex=( -- find -name x !",
	} {
		got, err := translate(line)
		assert.NoError(t, err, "translate, %s", line)
		assert.Equal(t, want, got, "translate, %s: translated arguments", line)
	}
}

func TestErrorForUnsupportedUnixFlagSuggestsAnAlternative(t *testing.T) {
	for line, want := range map[string]string{
		"ls -ltr /a": "--reverse", "grep -o x /a": "--only-matching", "grep -iC2 x": "get PATH", "grep -b x": "cp PATH",
		"find /a -name a -o -name b": "--regex", "find /a ( -name a )": "--regex", "find ! /a": "! -name", "find /a ! --delete": "! -name",
		"find /a ! -name keep1 keep2 -delete": "quote", "tree -L 0": "all levels", "mv -n /a /b": "exists TO",
		"find /a -delete -name x": "before -delete", "find -exec rm {} +": "xargs", "find -print -delete": "--dry-run", "cp -f /a /b": "--overwrite",
	} {
		_, err := translate(line)
		var refusal *UnsupportedError
		require.ErrorAs(t, err, &refusal, "translate(%q)", line)
		assert.Contains(t, refusal.Hint, want, "translate(%q): Hint", line)
	}
}

func FuzzTranslateRefusesOnlyWithAHint(f *testing.F) {
	f.Add("-rnie=x ! -exec {} + --")
	f.Fuzz(func(t *testing.T, line string) {
		for _, command := range []string{"find ", "grep ", "ls "} {
			_, err := translate(command + line)
			if err != nil {
				var unsupported *UnsupportedError
				require.ErrorAs(t, err, &unsupported, "translate(%q)", command+line)
				assert.NotEmpty(t, unsupported.Hint, "hint for %q", command+line)
			}
		}
	})
}
