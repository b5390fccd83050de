package watch

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestWaitPatternMatchesLiteralPathContainingGlobCharacters(t *testing.T) {
	for _, name := range []string{"/s/[::1]:8080", "/job[1]", `/a\b/c`} {
		p := newPatternState(name)
		assert.NotEmpty(t, p.describeUnmet(false), "unmet condition before %s exists", name)
		p.update(name, &Znode{Path: name}, nil)
		assert.Empty(t, p.describeUnmet(false), "unmet condition after %s was created", name)
	}
}
