package pattern

import (
	"fmt"
	"math/rand/v2"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

func TestGlobMatchesSameNamesAsShell(t *testing.T) {
	t.Parallel()
	testkind.Unix(t, "sh")
	elements := strings.Fields(`* * ? a k 1 ! - {a,k} \* \[ [!k] [a-k] [!a-k] []a] [!]] [a-] [-a] [[:digit:]] [![:alpha:]1] [a\]]`)
	names := strings.Fields(`a k ak ka 1 a1 ! - ] [ * .a {a,k} keep`)
	random := rand.New(rand.NewPCG(1, 2))

	var script strings.Builder
	for range 400 {
		text := ""
		for range 1 + random.IntN(3) {
			text += elements[random.IntN(len(elements))]
		}
		p := must.Get(ParseName(text))(t)
		for _, name := range names {
			if name == text {
				continue // unlike in sh, a pattern matches its own text
			}
			fmt.Fprintf(&script, "case '%[1]s' in (%[2]s) m=true;; *) m=false;; esac; [ $m = %[3]t ] || echo '%[2]s on %[1]s: %[3]t'\n", name, text, p.Match(name))
		}
	}

	sh := exec.Command("sh")
	sh.Env = []string{"LC_ALL=C"}
	sh.Stdin = strings.NewReader(script.String())
	out, err := sh.CombinedOutput()

	assert.NoError(t, err, "run sh")
	assert.Empty(t, string(out), "results of Match that differ from sh")
}

func TestMalformedPatternsAreRejected(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"", "a", "//", "/a//b", "/a/../b", "/[", "/x*/[a", "/[]", "/[!]", "/[a-", `/a\`, "/[z-a]", "/[[:word:]]", "/[a/b]", "/\xff"} {
		_, err := ParseSubtrees(text)
		assert.Error(t, err, "ParseSubtrees(%q)", text)
	}
}

func TestSubtreePatternMatchesZnodeAndItsDescendants(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ pattern, covered, others string }{
		{"/", "/ /a", ""},
		{"/a/", "/a /a/b", "/ /ab"},
		{"/a/**", "/a/b /a/b/c", "/a /b/a"},
		{"/a/**/s", "/a/s /a/x/y/s/k", "/a /a/x /s /a/x/st"},
		{"/**/a/b/**/c", "/a/a/b/c /x/a/b/y/c/d", "/a/x/b/c /a/b"},
		{"/[^k]?", "/éé/x", "/ka /é"},
		{"/a[1]", "/a1 /a[1]/x", "/a"},
		{`/[::1]:80/CORP\al/*`, `/[::1]:80/CORP\al/x /1:80/CORPal/x`, `/[::1]:80/CORP\al`},
	} {
		p := must.Get(ParseSubtrees(c.pattern))(t)
		for want, paths := range map[bool]string{true: c.covered, false: c.others} {
			for path := range strings.FieldsSeq(paths) {
				assert.Equal(t, want, p.Covers(path), "whether %s covers %s", c.pattern, path)
			}
		}
	}
}

// FuzzOwnText checks that a pattern matches its own text, also as the parent of a wildcard.
func FuzzOwnText(f *testing.F) {
	f.Add("[2001:db8::7]:8983")
	f.Add(`CORP\alice`)
	f.Add(`\*`)
	f.Fuzz(func(t *testing.T, name string) {
		if _, err := ParseName(name); err != nil {
			return
		}

		p := must.Get(ParsePath("/" + name + "/*"))(t)
		assert.True(t, p.Match("/"+name+"/child"), "whether /%s/* matches a child of that znode", name)
	})
}

// FuzzCovers checks that a subtree pattern that matches a path, such as /a, matches its child /a/child too.
func FuzzCovers(f *testing.F) {
	f.Add("/a/**/[!k]*", "/a/b/c")
	f.Add(`/[[:digit:]\]-]?`, "/1a")
	f.Fuzz(func(t *testing.T, text, path string) {
		if p, err := ParseSubtrees(text); err == nil && p.Covers(path) && !p.Covers(path+"/child") {
			t.Errorf("%q covers %q, but not its child", text, path)
		}
	})
}
