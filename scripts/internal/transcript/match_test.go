package transcript

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestMatchesIgnoresTheDateThatWatchPrintsAtMidnight(t *testing.T) {
	page := []string{"10:10:21.407 deleted  /a"}
	for line, want := range map[string]bool{"── 2030-01-03 ──": true, "2030-01-03": false} {
		screen := []string{line, "00:00:00.012 deleted  /a"}
		assert.Equal(t, want, matches(page, screen, nil), "whether %q matches %q", screen, page)
	}
}
