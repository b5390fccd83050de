package similar_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/text/similar"
)

func TestClosestFindsMisspelledName(t *testing.T) {
	long := strings.Repeat("a", 101)
	names := []string{"recursive", "quiet", "ls", "ключ", long}
	for word, want := range map[string]string{
		"quite":    "quiet",
		"QUIET":    "quiet",
		"rec":      "recursive",
		"rcursiv":  "recursive",
		"клчю":     "ключ",
		"ln":       "",
		"other":    "",
		"":         "",
		long + "a": "",
	} {
		assert.Equal(t, want, similar.Closest(word, names), "Closest(%q)", word)
	}
}

func TestIsTranspositionAcceptsOnlyOneAdjacentSwap(t *testing.T) {
	for word, want := range map[string]bool{
		"tsat": true,
		"STTA": true,
		"stat": false,
		"sta":  false,
		"stag": false,
		"atst": false,
		"tsta": false,
	} {
		assert.Equal(t, want, similar.IsTransposition(word, "stat"), "IsTransposition(%q, stat)", word)
	}
}
