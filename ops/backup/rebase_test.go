package backup

import "testing"

func TestRebasedPatternsCoverTheSameZnodes(t *testing.T) {
	for _, text := range []string{"/app/db/locks", "/app/*/locks", "/**/locks", "/app/**", "/app", "/app/web/locks", "/**/db/**/x"} {
		for _, to := range []string{"/", "/copy", "/c*[y"} {
			before, _ := parseSubtrees([]string{text})
			after, err := parseSubtrees(rebasePatterns([]string{text}, "/app/db", to))
			if err != nil {
				t.Fatal(err)
			}
			for _, below := range []string{"/locks", "/locks/a", "/a/locks", "/x", "/a/x", "/password"} {
				if before.cover("/app/db"+below) != after.cover(absolutePath(below, to)) {
					t.Errorf("%s at %s: %s differs", text, to, below)
				}
			}
		}
	}
}
