package shell

import (
	"strconv"

	"github.com/zooctl/zooctl/internal/text/lazyregexp"
)

// historyReference matches a line that begins with !!, !N or !-N.
var historyReference = lazyregexp.New(`(?s)^\s*!(!|-?\d+)(\s.*)?$`)

// expandHistoryReference replaces !!, !N or !-N at the start of a line by that line of the history. It returns "" for a line
// without one.
func expandHistoryReference(line string, history []string) (string, error) {
	parts := historyReference().FindStringSubmatch(line)
	if parts == nil {
		return "", nil
	}

	number := -1
	if parts[1] != "!" {
		number, _ = strconv.Atoi(parts[1]) // on overflow, the range check below fails
	}
	if number < 0 {
		number += len(history) + 1
	}

	if number < 1 || number > len(history) {
		return "", &SyntaxError{Column: 1, Reason: "the history has no line !" + parts[1]}
	}
	return history[number-1] + parts[2], nil
}
