package repl

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestNoticeOfLostZnodesEscapesTheirNames(t *testing.T) {
	var out strings.Builder
	r := newSessionReporter(&out, func() (int, int) { return 80, 24 }, false, func() {})
	defer r.cancel()
	r.reportExpiry(nil, "", []string{"/a\u202e"})
	assert.Contains(t, out.String(), `/a\u202e`, "notice of the expired session")
}
