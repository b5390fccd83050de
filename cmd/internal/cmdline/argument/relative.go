package argument

import "strings"

// Relative returns the name of a child as the start of a relative path: with ./ where the name, or a path below it,
// would be read as something else. A location has more such forms than a znode.
func Relative(name string, asLocation bool) string {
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
