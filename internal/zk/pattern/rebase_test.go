package pattern

import (
	"path"
	"slices"
	"testing"
)

func TestRebasedPatternsCoverTheSameZnodes(t *testing.T) {
	for _, text := range []string{"/app/db/locks", "/app/*/locks", "/**/locks", "/app/**", "/app", "/app/web/locks", "/**/db/**/x"} {
		before, _ := ParseSubtrees(text)
		for _, to := range []string{"/", "/copy", "/c*[y"} {
			after := Rebase([]string{text}, "/app/db", to)
			if before.Reaches("/app/db") != (len(after) > 0) {
				t.Errorf("%s becomes %q", text, after)
			}
			for _, below := range []string{"/locks", "/locks/a", "/a/locks", "/x", "/a/x", "/password"} {
				covered := slices.ContainsFunc(after, func(rebased string) bool {
					p, err := ParseSubtrees(rebased)
					if err != nil {
						t.Fatal(err)
					}
					return p.Covers(path.Join(to, below))
				})
				if before.Covers("/app/db"+below) != covered {
					t.Errorf("%s at %s: %s differs", text, to, below)
				}
			}
		}
	}
}
