package failure

import (
	"slices"
	"strings"

	"github.com/zooctl/zooctl/ops"
)

// Split returns the errors that errors.Join has put into err, each text once, or else err alone. A Failure around them
// applies to each. [ops.Failures] stay together.
func Split(err error) []error {
	seen := make(map[string]bool)
	return slices.DeleteFunc(parts(err), func(part error) bool {
		text := part.Error()
		repeats := seen[text]
		seen[text] = true
		return repeats
	})
}

func parts(err error) (all []error) {
	switch e := err.(type) { //nolint:errorlint // the text of any other wrapper would be lost
	case ops.Failures:
	case *Failure:
		for _, part := range parts(e.Err) {
			each := *e
			each.Err = part
			all = append(all, &each)
		}
		return all
	case interface{ Unwrap() []error }:
		var lines []string
		for _, part := range e.Unwrap() {
			lines, all = append(lines, part.Error()), append(all, parts(part)...)
		}
		if strings.Join(lines, "\n") == err.Error() { // else it is one sentence with several %w
			return all
		}
	}
	return []error{err}
}
