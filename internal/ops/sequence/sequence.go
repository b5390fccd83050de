// Package sequence reads the counters from which servers number sequential znodes, and clients their IDs.
package sequence

import (
	"context"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/ops"
)

const suffixDigits = 10

// Next returns the number of a znode's next sequential child, which is how many children it has had.
func Next(s ops.Stat) int64 {
	// The cversion that servers report is twice the number of children ever created, minus the number that
	// still exist.
	return int64(uint32(s.Cversion+s.NumChildren) / 2)
}

// MayHideCounter reports whether f may be a parent whose version counts writes of null data, although its value is not
// null. ClickHouse Keeper returns null data as empty.
func MayHideCounter(ctx context.Context, c *ops.Conn, f ops.Found) bool {
	if f.Data == nil || len(f.Data) > 0 || f.Stat.Version == 0 || f.Stat.NumChildren == 0 {
		return false
	}

	return c.DetectServers(ctx) != nil || c.IsClickHouseKeeper()
}

// HasSuffix reports whether a name or path ends with ten digits, as a sequential znode's does.
func HasSuffix(name string) bool {
	return len(name) >= suffixDigits && strings.TrimLeft(name[len(name)-suffixDigits:], "0123456789") == ""
}

// NextAfterName returns the sequence number that follows the number at the end of name, or 0 if there is none. Ten
// digits without a leading zero, and longer numbers, are assumed to be timestamps or IDs.
func NextAfterName(name string) int64 {
	number := name[len(strings.TrimRight(name, "0123456789")):]
	if len(number) != suffixDigits || number[0] != '0' {
		return 0
	}
	n, _ := strconv.ParseInt(number, 10, 64) // ten digits cannot overflow
	return n + 1
}
