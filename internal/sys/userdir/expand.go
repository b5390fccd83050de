package userdir

import (
	"cmp"
	"strings"
)

// Expand replaces a leading "~" in a file name with the home directory. Shells do not expand it after "@" or
// "=".
func Expand(getenv func(string) string, name string) string {
	if name != "~" && !strings.HasPrefix(name, "~/") {
		return name
	}
	return cmp.Or(getenv("HOME"), getenv("USERPROFILE"), "~") + name[1:]
}

// ExpandReference applies [Expand] to the file in @FILE or SCHEME:@FILE.
func ExpandReference(getenv func(string) string, text string) string {
	if before, file, ok := strings.Cut(text, "@"); ok {
		return before + "@" + Expand(getenv, file)
	}
	return text
}
