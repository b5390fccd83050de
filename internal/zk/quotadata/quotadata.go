// Package quotadata parses and formats the values of the znodes in which ZooKeeper stores quotas.
package quotadata

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Fields is the parsed value of a zookeeper_limits or zookeeper_stats znode, such as
// "count=4,bytes=5=;byteHardLimit=10;countHardLimit=10".
type Fields map[string]int64

// Parse parses the value of a quota znode. It ignores malformed fields.
func Parse(data []byte) Fields {
	f := make(Fields)
	for _, pair := range strings.FieldsFunc(string(data), func(r rune) bool { return r == ',' || r == ';' }) {
		key, value, _ := strings.Cut(pair, "=")
		// The second "=" in "bytes=5=" only terminates the value for older parsers.
		value, _, _ = strings.Cut(value, "=")
		if n, err := strconv.ParseInt(value, 10, 64); err == nil {
			f[key] = n
		}
	}
	return f
}

// Get returns the value of a field, or -1 if it is missing.
func (f Fields) Get(key string) int64 {
	if n, ok := f[key]; ok {
		return n
	}
	return -1
}

// Encode returns the znode value, with count and bytes first and the other fields sorted by name.
func (f Fields) Encode() []byte {
	b := fmt.Appendf(nil, "count=%d,bytes=%d", f.Get("count"), f.Get("bytes"))

	var more []string
	for key := range f {
		if key != "count" && key != "bytes" {
			more = append(more, key)
		}
	}
	slices.Sort(more)

	for i, key := range more {
		if i == 0 {
			b = append(b, '=')
		}
		b = fmt.Appendf(b, ";%s=%d", key, f[key])
	}
	return b
}

// Limit returns the hard limit if it is set, and otherwise the soft limit.
func (f Fields) Limit(soft, hard string) int64 {
	if n := f.Get(hard); n >= 0 {
		return n
	}
	return f.Get(soft)
}
