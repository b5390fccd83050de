package differ

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/internal/wire"
)

// outcomeLog records the replies and watch events of a sequence, with one line of text per step. Ensembles
// that behave the same produce identical lines after normalization.
type outcomeLog struct {
	root     string
	isZK38   bool
	lines    []string
	times    map[int64]int64 // transaction timestamps, by zxid
	sessions map[int64]int   // client index, by session ID
}

func newOutcomeLog(root string, isZK38 bool) *outcomeLog {
	return &outcomeLog{root: root, isZK38: isZK38, times: make(map[int64]int64), sessions: make(map[int64]int)}
}

func (l *outcomeLog) beginStep() { l.lines = append(l.lines, "") }

func (l *outcomeLog) printf(format string, args ...any) {
	l.lines[len(l.lines)-1] += fmt.Sprintf(format, args...)
}

var zxidMarker = regexp.MustCompile(`<z\d+>`)

// normalizedLines returns the text of all steps, with each zxid replaced by its rank.
func (l *outcomeLog) normalizedLines() []string {
	text := strings.ReplaceAll(strings.Join(l.lines, "\n"), l.root, root)
	number := func(s string) int64 {
		n, _ := strconv.ParseInt(s[2:len(s)-1], 10, 64) // markZxid writes only valid numbers
		return n
	}

	var all []int64
	for _, s := range zxidMarker.FindAllString(text, -1) {
		all = append(all, number(s))
	}
	slices.Sort(all)
	all = slices.Compact(all)

	return strings.Split(zxidMarker.ReplaceAllStringFunc(text, func(s string) string {
		rank, _ := slices.BinarySearch(all, number(s))
		return fmt.Sprint("z", rank)
	}), "\n")
}

// markZxid formats a zxid as a marker that normalizedLines later replaces with the zxid's rank.
func markZxid(z int64) string {
	if z <= 0 {
		return fmt.Sprint(z)
	}
	return fmt.Sprintf("<z%d>", z)
}

// recordReply records a reply. Its zxid is recorded only if exact is true. Otherwise a concurrent sequence
// may have advanced the zxid, so recordReply notes only whether it is lower than last, the zxid of this
// sequence's latest write.
func (l *outcomeLog) recordReply(op wire.Op, r reply, exact bool, last int64) {
	at := markZxid(r.Zxid)
	switch {
	case exact || r.Zxid <= 0:
	case r.Zxid < last:
		at = "behind"
	default:
		at = "any"
	}
	l.printf("%d at %s", int32(r.Err), at)

	d := wire.NewDecoder(r.Body)
	if r.Err == wire.CodeOK {
		l.recordBody(op, &d)
	}
	if d.Err() != nil || d.Len() > 0 {
		l.printf(" and %d bytes %v", d.Len(), d.Err())
	}
}

func (l *outcomeLog) recordBody(op wire.Op, d *wire.Decoder) {
	switch op {
	case wire.OpCreate, wire.OpSync:
		l.printf(" %q", d.String())
	case wire.OpCreate2, wire.OpCreateContainer, wire.OpCreateTTL:
		l.printf(" %q %s", d.String(), l.formatStat(d))
	case wire.OpExists, wire.OpSetData, wire.OpSetACL:
		l.printf(" %s", l.formatStat(d))
	case wire.OpGetData, wire.OpReconfig:
		l.printf(" %s %s", formatData(d.Bytes()), l.formatStat(d))
	case wire.OpGetACL:
		n := d.Count(12)
		for range n {
			var a wire.ACL
			a.Decode(d)
			l.printf(" %d:%s:%s", a.Perms, a.Scheme, a.ID)
		}
		l.printf(" %s", l.formatStat(d))
	case wire.OpGetChildren:
		l.printf(" %q", d.Strings())
	case wire.OpGetChildren2:
		l.printf(" %q %s", d.Strings(), l.formatStat(d))
	case wire.OpGetEphemerals:
		l.printf(" %q", sortedNames(d))
	case wire.OpGetAllChildrenNumber, wire.OpAddWatch:
		l.printf(" %d", d.Int32())
	case wire.OpWhoAmI:
		var ids wire.Identities
		ids.Decode(d)
		slices.SortFunc(ids, func(a, b wire.Identity) int { return strings.Compare(a.Scheme+a.ID, b.Scheme+b.ID) })
		l.printf(" %v", ids)
	case wire.OpMulti, wire.OpMultiRead:
		l.recordMultiResults(d)
	}
}

// recordMultiResults records the results of a multi in wire order.
func (l *outcomeLog) recordMultiResults(d *wire.Decoder) {
	for d.Err() == nil {
		op := wire.Op(d.Int32())
		done := d.Bool()
		code := d.Int32()
		plain := l.isZK38 && op == wire.OpCreate2
		if plain { // before 3.8.2, create2 in a multi was treated as create and returned no Stat
			op = wire.OpCreate
		}

		l.printf(" [%v %t %d", op, done, code)
		switch op {
		case wire.OpError:
			if !done {
				l.printf(" %d", d.Int32())
			}
		default:
			l.recordBody(op, d)
		}
		if plain {
			l.formatStat(d)
		}
		l.printf("]")
		if done {
			return
		}
	}
}

// formatStat decodes and formats a Stat. It flags timestamps that disagree with earlier replies about the same
// transaction.
func (l *outcomeLog) formatStat(d *wire.Decoder) string {
	var s wire.Stat
	s.Decode(d)
	owner := "nobody"
	if s.EphemeralOwner != 0 {
		client, ok := l.sessions[s.EphemeralOwner]
		owner = fmt.Sprint(client, ok)
	}
	return fmt.Sprintf("{c%s m%s p%s versions %d %d %d owner %s length %d children %d%s}", markZxid(s.Czxid), markZxid(s.Mzxid), markZxid(s.Pzxid),
		s.Version, s.Cversion, s.Aversion, owner, s.DataLength, s.NumChildren, l.checkTimestamp(s.Czxid, s.Ctime)+l.checkTimestamp(s.Mzxid, s.Mtime))
}

// checkTimestamp remembers the timestamp of a transaction. It returns a note if an earlier reply gave another
// timestamp for the same zxid, and "" otherwise.
func (l *outcomeLog) checkTimestamp(zxid, ms int64) string {
	if known, ok := l.times[zxid]; ok && known != ms {
		return fmt.Sprintf(" of another time by %d ms", ms-known)
	}
	l.times[zxid] = ms
	return ""
}

func (l *outcomeLog) formatEvent(r reply) string {
	var e wire.WatcherEvent
	d := wire.NewDecoder(r.Body)
	e.Decode(&d)
	at := markZxid(r.Zxid)
	if l.isZK38 {
		at = "" // events carry a zxid only since 3.9
	}
	return fmt.Sprintf("%d %d %q %s %d", e.Type, e.State, e.Path, at, d.Len())
}

func formatData(b []byte) string {
	if b == nil {
		return "null"
	}
	return fmt.Sprintf("%q", b)
}

// sortedNames decodes and sorts a list whose order the protocol does not specify.
func sortedNames(d *wire.Decoder) []string {
	all := d.Strings()
	slices.Sort(all)
	return all
}
