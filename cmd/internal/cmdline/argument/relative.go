package argument

import "strings"

// EscapeRelative returns a child name in a form that is safe at the start of a relative path. It prepends "./" if
// the name could be parsed as a flag, operator, context or file. asLocation also covers the additional syntax
// of location arguments.
func EscapeRelative(name string, asLocation bool) string {
	prefix, _, elsewhere := CutEnsemble(name + "/")
	switch {
	case name == "":
		return name
	case name[0] == '-', name == "!", name == "(", name == ")", strings.HasPrefix(name, diskPrefix), strings.HasSuffix(prefix, ":"),
		name[0] == '@' && (asLocation || strings.Trim(name, "@.~") == ""), asLocation && (elsewhere || name[0] == '~'):
		return "./" + name
	}
	return name
}
