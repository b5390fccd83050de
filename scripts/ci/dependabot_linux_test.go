package ci_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// An update of a pinned module can pass all tests, for example if it only slows down the start.
func TestDependabotIgnoresExactlyThePinnedModules(t *testing.T) {
	pinned := findAll(t, root+"go.mod", `(?m)^\s*(\S+) v\S+ // pinned`)
	ignored := findAll(t, root+".github/dependabot.yml", `dependency-name: (\S+)`)
	assert.ElementsMatch(t, pinned, ignored, "pinned modules in go.mod (A) and ignored modules in dependabot.yml (B)")
}
