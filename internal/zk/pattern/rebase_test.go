package pattern

import (
	"path"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
)

func TestRebasedPatternMatchesSameZnodesUnderNewRoot(t *testing.T) {
	for _, text := range []string{"/app/db/locks", "/app/*/locks", "/**/locks", "/app/**", "/app", "/app/web/locks", "/**/db/**/x"} {
		before, _ := ParseSubtrees(text)
		for _, to := range []string{"/", "/copy", "/c*[y"} {
			after := Rebase([]string{text}, "/app/db", to)
			assert.Equal(t, len(after) > 0, before.Reaches("/app/db"),
				"whether %s reaches /app/db, given that Rebase returned %q", text, after)
			for _, below := range []string{"/locks", "/locks/a", "/a/locks", "/x", "/a/x", "/password"} {
				covered := slices.ContainsFunc(after, func(rebased string) bool {
					p := must.Get(ParseSubtrees(rebased))(t)
					return p.Covers(path.Join(to, below))
				})
				assert.Equal(t, covered, before.Covers("/app/db"+below),
					"whether %s covers %s before and after rebasing to %s", text, below, to)
			}
		}
	}
}
