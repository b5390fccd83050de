// Package flagusage lists flags for the help and the man pages.
package flagusage

import (
	"strings"

	"github.com/spf13/pflag"
)

// switchValue is what pflag appends to the name of a boolean flag. Users rarely give a switch a value, and the
// suffix would crowd out the descriptions.
const switchValue = "[=true|false]"

// List returns the syntax and the description of each visible flag, in two aligned columns.
func List(flags *pflag.FlagSet) string {
	return strings.ReplaceAll(flags.FlagUsages(), switchValue, strings.Repeat(" ", len(switchValue)))
}
