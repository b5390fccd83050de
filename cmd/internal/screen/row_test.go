package screen

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestFitEscapesControlCharacters(t *testing.T) {
	const want = `a\x1b[2J\u202e`
	assert.Equal(t, Text(want), Text("a\x1b[2J\u202e").Fit(len(want)), "fitted row")
}
