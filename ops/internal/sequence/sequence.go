// Package sequence reads the counter from which servers number sequential znodes.
package sequence

import (
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/ops"
)

const digits = 10

// Next returns the number of a znode's next sequential child, which is how many children it has had.
func Next(s ops.Stat) int64 {
	// Servers report twice the number of created children, minus those that exist.
	return int64(uint32(s.Cversion+s.NumChildren) / 2)
}

// InName reports whether a name or path ends with ten digits, as sequential ones do.
func InName(name string) bool {
	return len(name) >= digits && strings.TrimLeft(name[len(name)-digits:], "0123456789") == ""
}

// After returns the counter that a parent needs to number its next child after this one, or 0. Ten
// digits without a leading zero, and longer numbers, are taken for times or ids.
func After(name string) int64 {
	number := name[len(strings.TrimRight(name, "0123456789")):]
	if len(number) != digits || number[0] != '0' {
		return 0
	}
	n, _ := strconv.ParseInt(number, 10, 64) // ten digits fit
	return n + 1
}
