package proxy

import (
	"slices"

	"github.com/zooctl/zooctl/internal/proxy/traffic"
)

// mayWrite reports whether a request may change znodes. Unknown operations are assumed to write.
func mayWrite(r *traffic.Request) bool {
	return r.Opaque || r.Writes()
}

// isReadOnlyWord reports whether a four-letter word is known to change nothing. Others reset statistics or, on
// ClickHouse Keeper, move the leadership.
func isReadOnlyWord(word string) bool {
	return slices.Contains([]string{
		"conf", "cons", "dirs", "dump", "envi", "gtmk", "hash", "isro", "lgif", "mntr", "ruok", "srvr", "stat", "wchc", "wchp", "wchs",
	}, word)
}
