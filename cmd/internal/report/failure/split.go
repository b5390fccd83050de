package failure

import (
	"slices"
	"strings"

	"github.com/zooctl/zooctl/ops"
)

// Split undoes errors.Join and drops duplicate messages. Any other error is returned as the only element. If
// a Failure wraps the joined errors, each part gets a copy of that Failure. [ops.Failures] is not split.
func Split(err error) []error {
	seen := make(map[string]bool)
	return slices.DeleteFunc(flattenJoined(err), func(part error) bool {
		text := part.Error()
		repeats := seen[text]
		seen[text] = true
		return repeats
	})
}

func flattenJoined(err error) (all []error) {
	switch e := err.(type) { //nolint:errorlint // the text of any other wrapper would be lost
	case ops.Failures:
	case *Failure:
		for _, part := range flattenJoined(e.Err) {
			each := *e
			each.Err = part
			all = append(all, &each)
		}
		return all
	case interface{ Unwrap() []error }:
		var lines []string
		for _, part := range e.Unwrap() {
			lines, all = append(lines, part.Error()), append(all, flattenJoined(part)...)
		}
		if strings.Join(lines, "\n") == err.Error() { // otherwise it came from fmt.Errorf with several %w verbs
			return all
		}
	}
	return []error{err}
}
