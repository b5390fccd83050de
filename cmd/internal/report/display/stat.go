// Package display helps commands present their results. It classifies output formats, formats a znode's Stat,
// describes the progress of an aborted command, and detects printed values that run together.
package display

import (
	"fmt"

	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/ops"
)

// StatFields lists the fields of a Stat, in the order in which ZooKeeper's own tools print them.
var StatFields = []struct {
	Name string
	Cell func(*ops.Stat) any
}{
	{"czxid", func(s *ops.Stat) any { return render.Hex(s.Czxid) }},
	{"ctime", func(s *ops.Stat) any { return s.Created() }},
	{"mzxid", func(s *ops.Stat) any { return render.Hex(s.Mzxid) }},
	{"mtime", func(s *ops.Stat) any { return s.Modified() }},
	{"pzxid", func(s *ops.Stat) any { return render.Hex(s.Pzxid) }},
	{"cversion", func(s *ops.Stat) any { return s.Cversion }},
	{"version", func(s *ops.Stat) any { return s.Version }},
	{"aversion", func(s *ops.Stat) any { return s.Aversion }},
	{"ephemeralOwner", func(s *ops.Stat) any { return Owner(s) }},
	{"dataLength", func(s *ops.Stat) any { return render.Size(s.DataLength) }},
	{"numChildren", func(s *ops.Stat) any { return s.NumChildren }},
}

// Owner returns the hexadecimal ID of the session that owns an ephemeral znode, or "-" for other znodes.
func Owner(s *ops.Stat) string {
	if s.EphemeralOwner == 0 {
		return "-"
	}
	return fmt.Sprintf("0x%x", uint64(s.EphemeralOwner))
}

// Stat returns a printable record with a znode's path and Stat.
func Stat(path string, s ops.Stat) render.Record {
	fields := []render.Field{{Name: "path", Value: render.Path(path)}}
	for _, f := range StatFields {
		fields = append(fields, render.Field{Name: f.Name, Value: f.Cell(&s)})
	}
	return render.Record{Value: map[string]any{"path": path, "stat": s}, Fields: fields}
}
