package ops

import (
	"time"

	"github.com/zooctl/zooctl/internal/wire"
)

// Stat is the metadata of a znode.
type Stat struct {
	Czxid          int64 `json:"czxid" yaml:"czxid"`                   // transaction that created it
	Mzxid          int64 `json:"mzxid" yaml:"mzxid"`                   // transaction that last changed its data
	Pzxid          int64 `json:"pzxid" yaml:"pzxid"`                   // transaction that last changed its child list
	Ctime          int64 `json:"ctime" yaml:"ctime"`                   // creation, in milliseconds since 1970
	Mtime          int64 `json:"mtime" yaml:"mtime"`                   // last data change, in milliseconds since 1970
	Version        int32 `json:"version" yaml:"version"`               // number of data changes
	Cversion       int32 `json:"cversion" yaml:"cversion"`             // number of child list changes
	Aversion       int32 `json:"aversion" yaml:"aversion"`             // number of ACL changes
	EphemeralOwner int64 `json:"ephemeralOwner" yaml:"ephemeralOwner"` // ID of the owning session, or 0
	DataLength     int32 `json:"dataLength" yaml:"dataLength"`         // bytes
	NumChildren    int32 `json:"numChildren" yaml:"numChildren"`
}

// Created returns Ctime as a time.
func (s Stat) Created() time.Time { return time.UnixMilli(s.Ctime) }

// Modified returns Mtime as a time.
func (s Stat) Modified() time.Time { return time.UnixMilli(s.Mtime) }

func statOf(w *wire.Stat) Stat { return Stat(*w) }
