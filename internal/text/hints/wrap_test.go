package hints_test

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/text/hints"
)

func TestLineWrappingDoesNotSplitWordsOrSuggestedCommands(t *testing.T) {
	for _, want := range []string{
		"the server's reply \ndidn't arrive in \ntime",
		"to delete it, run \n'rm -r /app' again",
		`run 'zooctl rm -r "/my app" '/a $b'' ` + "\nafterwards",
		"unknown command \n\"a b c\"",
		"to repeat: zooctl cluster run -- make test",
		"ambiguous: type /a \nfor the znode",
		"column 3: type /old ; get or '/old;get'",
	} {
		message := strings.ReplaceAll(want, "\n", "")
		assert.Equal(t, want, hints.Wrap(message, 20, utf8.RuneCountInString), "message in 20 columns")
		assert.Equal(t, message, hints.Wrap(message, 0, utf8.RuneCountInString), "message without a window")
	}
}
