// Package braces finds the placeholders of xargs and GNU parallel, such as {} and {.}, that a worker will not replace
// in its command. Such a command would use up the items without processing them.
package braces

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/text/shellquote"
)

// Item is the usual placeholder for the item.
const Item = "{}"

// parallelPlaceholders lists GNU parallel's other placeholders, which a worker does not expand.
var parallelPlaceholders = []string{"{.}", "{/}", "{//}", "{/.}", "{%}", "{#}"}

// expandingPrograms lists the programs that replace placeholders in their own arguments.
var expandingPrograms = []string{"find", "fd", "fdfind", "xargs", "parallel"}

// Unreplaced returns the placeholders in the arguments of argv that the worker will not replace. replaced is the text
// that it does replace, or "". Some of the placeholders may be meant literally.
func Unreplaced(argv []string, replaced string) (found []string) {
	if replaced == "" && Contains(argv, Item) {
		found = append(found, Item)
	}

	for _, p := range parallelPlaceholders {
		isReplaced := replaced != "" && strings.Contains(p, replaced)
		if !isReplaced && Contains(argv, p) {
			found = append(found, p)
		}
	}
	return found
}

// PlainWords returns argv without the arguments in which braces usually mean something else: scripts, JSON, and the
// arguments of a program that has its own placeholders. An unreplaced placeholder in the rest is a mistake.
func PlainWords(argv []string) []string {
	plain := []string{argv[0]}
	for i, arg := range argv[1:] {
		if previous := argv[i]; slices.Contains(expandingPrograms, filepath.Base(previous)) {
			break
		}
		if !shellquote.HasSyntax(arg) {
			plain = append(plain, arg)
		}
	}
	return plain
}

// Contains reports whether an argument of argv contains text, not counting shell variables such as ${#} and Go
// templates such as {{.}}.
func Contains(argv []string, text string) bool {
	return slices.ContainsFunc(argv[1:], func(arg string) bool {
		return strings.Count(arg, text) > strings.Count(arg, "$"+text)+strings.Count(arg, "{"+text+"}")
	})
}
