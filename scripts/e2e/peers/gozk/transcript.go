package main

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/go-zookeeper/zk"
)

// transcript records the outcomes of operations.
type transcript struct{ out io.Writer }

func (t transcript) printf(format string, args ...any) { fmt.Fprintf(t.out, format+"\n", args...) }

// result records whether an operation succeeded.
func (t transcript) result(label string, err error) {
	if err != nil {
		t.printf("%s: failed: %v", label, err)
		return
	}
	t.printf("%s: ok", label)
}

func formatStat(s *zk.Stat) string {
	if s == nil {
		return "no stat"
	}

	changed := "never"
	switch {
	case s.Mtime < s.Ctime, s.Version == 0 && s.Mtime != s.Ctime:
		changed = "WRONG"
	case s.Version > 0:
		changed = "later" // mtime may equal ctime if both fall in the same millisecond
	}
	return fmt.Sprintf("czxid=%#x mzxid=%#x pzxid=%#x version=%d cversion=%d aversion=%d length=%d children=%d ephemeral=%t changed=%s",
		s.Czxid, s.Mzxid, s.Pzxid, s.Version, s.Cversion, s.Aversion, s.DataLength, s.NumChildren, s.EphemeralOwner != 0, changed)
}

func formatEvent(e zk.Event) string { return fmt.Sprintf("%v %s %v", e.Type, e.Path, e.Err) }

func (p *peer) create(label, path, data string, flags int32) {
	name, err := p.Create(path, []byte(data), flags, openACL)
	if err == nil {
		label += " " + name
	}
	p.result(label, err)
}

func (p *peer) get(label, path string) {
	data, st, err := p.Get(path)
	if err == nil {
		label += fmt.Sprintf(" %q null=%t %s mine=%t", data, data == nil, formatStat(st), st.EphemeralOwner == p.SessionID())
	}
	p.result(label, err)
}

func (p *peer) exists(label, path string) {
	there, st, err := p.Exists(path)
	if there {
		label += " " + formatStat(st)
	}
	p.result(fmt.Sprintf("%s %t", label, there), err)
}

// children records the sorted children of path. It omits the Stat of / and /zookeeper, which earlier programs
// may have changed.
func (p *peer) children(label, path string) {
	names, st, err := p.Children(path)
	if err == nil {
		slices.Sort(names)
		label += " [" + strings.Join(names, " ") + "]"
		if path != "/" && path != "/zookeeper" {
			label += " " + formatStat(st)
		}
	}
	p.result(label, err)
}

func (p *peer) set(label, path, data string, version int32) {
	st, err := p.Set(path, []byte(data), version)
	if err == nil {
		label += " " + formatStat(st)
	}
	p.result(label, err)
}
