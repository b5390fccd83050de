package elide

import (
	"fmt"
	"strings"
)

// List names up to shown items and counts the rest, as in "a, b and 2 more".
func List(items []string, shown int) string {
	if len(items) <= shown {
		return strings.Join(items, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(items[:shown], ", "), len(items)-shown)
}
