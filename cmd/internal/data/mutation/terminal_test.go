package mutation

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/ops/journal"
)

func TestUnmarkRestoresThePreviousMarkOfATerminal(t *testing.T) {
	terminal := Terminal{ID: "1", Dir: t.TempDir()}
	terminal.markUnsaved(journal.Entry{Command: "create", Ensemble: "a:1"})
	for _, ensemble := range []string{"a:1", "b:1"} {
		unmark := terminal.markUnsaved(journal.Entry{Command: "mkdir", Ensemble: ensemble})
		unmark()
	}

	writes, err := terminal.writesAfter(journal.New(terminal.Dir), journal.Entry{})
	require.NoError(t, err, "writesAfter")
	require.Len(t, writes, 1, "remaining writes")
	assert.Equal(t, "create", writes[0].Command, "command of the remaining write")
}

func TestNewMarkDeletesExpiredMarksOfOtherTerminals(t *testing.T) {
	dir := t.TempDir()
	closed := Terminal{ID: "closed", Dir: dir}
	closed.markUnsaved(journal.Entry{})
	expired := time.Now().Add(-terminalMarkTTL - time.Hour)
	require.NoError(t, os.Chtimes(closed.filesWithPrefix(terminalMarkPrefix)[0], expired, expired))

	Terminal{ID: "first", Dir: dir}.markUnsaved(journal.Entry{})
	Terminal{ID: "second", Dir: dir}.markUnsaved(journal.Entry{})

	assert.Empty(t, closed.filesWithPrefix(closed.markPrefix()), "marks of the closed terminal")
	assert.Len(t, closed.filesWithPrefix(terminalMarkPrefix), 2, "marks of all terminals")
}
