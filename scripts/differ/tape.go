package differ

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/ops/wire"
)

// outcomeLog records the replies and watch events of a sequence, with one line of text per step. Ensembles
// that behave the same produce identical lines after normalization.
type tape struct {
	root     string
	older    bool
	lines    []string
	times    map[int64]int64 // transaction timestamps, by zxid
	sessions map[int64]int   // client index, by session ID
}

func newTape(root string, older bool) *tape {
	return &tape{root: root, older: older, times: make(map[int64]int64), sessions: make(map[int64]int)}
}

func (t *tape) begin() { t.lines = append(t.lines, "") }

func (t *tape) printf(format string, args ...any) {
	t.lines[len(t.lines)-1] += fmt.Sprintf(format, args...)
}

var zxidMarker = regexp.MustCompile(`<z\d+>`)

// normalizedLines returns the text of all steps, with each zxid replaced by its rank.
func (t *tape) normalizedLines() []string {
	text := strings.ReplaceAll(strings.Join(t.lines, "\n"), t.root, root)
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
func zxid(z int64) string {
	if z <= 0 {
		return fmt.Sprint(z)
	}
	return fmt.Sprintf("<z%d>", z)
}

// recordReply records a reply. Its zxid is recorded only if exact is true. Otherwise a concurrent sequence
// may have advanced the zxid, so recordReply notes only whether it is lower than last, the zxid of this
// sequence's latest write.
func (t *tape) reply(op wire.Op, r reply, exact bool, last int64) {
	at := zxid(r.Zxid)
	switch {
	case exact || r.Zxid <= 0:
	case r.Zxid < last:
		at = "behind"
	default:
		at = "any"
	}
	t.printf("%d at %s", int32(r.Err), at)
	d := wire.NewDecoder(r.Body)
	if r.Err == wire.CodeOK {
		t.body(op, &d)
	}
	if d.Err() != nil || d.Len() > 0 {
		t.printf(" and %d bytes %v", d.Len(), d.Err())
	}
}

func (t *tape) body(op wire.Op, d *wire.Decoder) {
	switch op {
	case wire.OpCreate, wire.OpSync:
		t.printf(" %q", d.String())
	case wire.OpCreate2, wire.OpCreateContainer, wire.OpCreateTTL:
		t.printf(" %q %s", d.String(), t.stat(d))
	case wire.OpExists, wire.OpSetData, wire.OpSetACL:
		t.printf(" %s", t.stat(d))
	case wire.OpGetData, wire.OpReconfig:
		t.printf(" %s %s", data(d.Bytes()), t.stat(d))
	case wire.OpGetACL:
		n := d.Count(12)
		for range n {
			var a wire.ACL
			a.Decode(d)
			t.printf(" %d:%s:%s", a.Perms, a.Scheme, a.ID)
		}
		t.printf(" %s", t.stat(d))
	case wire.OpGetChildren:
		t.printf(" %q", d.Strings())
	case wire.OpGetChildren2:
		t.printf(" %q %s", d.Strings(), t.stat(d))
	case wire.OpGetEphemerals:
		t.printf(" %q", sortedNames(d))
	case wire.OpGetAllChildrenNumber, wire.OpAddWatch:
		t.printf(" %d", d.Int32())
	case wire.OpWhoAmI:
		var ids wire.Identities
		ids.Decode(d)
		slices.SortFunc(ids, func(a, b wire.Identity) int { return strings.Compare(a.Scheme+a.ID, b.Scheme+b.ID) })
		t.printf(" %v", ids)
	case wire.OpMulti, wire.OpMultiRead:
		t.results(d)
	}
}

// results records the results of a multi in wire order.
func (t *tape) results(d *wire.Decoder) {
	for d.Err() == nil {
		op := wire.Op(d.Int32())
		done := d.Bool()
		code := d.Int32()
		plain := t.older && op == wire.OpCreate2
		if plain { // before 3.8.2, create2 in a multi was treated as create and returned no Stat
			op = wire.OpCreate
		}
		t.printf(" [%v %t %d", op, done, code)
		switch op {
		case wire.OpError:
			if !done {
				t.printf(" %d", d.Int32())
			}
		default:
			t.body(op, d)
		}
		if plain {
			t.stat(d)
		}
		t.printf("]")
		if done {
			return
		}
	}
}

// stat decodes and formats a Stat. It flags timestamps that disagree with earlier replies about the same
// transaction.
func (t *tape) stat(d *wire.Decoder) string {
	var s wire.Stat
	s.Decode(d)
	owner := "nobody"
	if s.EphemeralOwner != 0 {
		client, ok := t.sessions[s.EphemeralOwner]
		owner = fmt.Sprint(client, ok)
	}
	return fmt.Sprintf("{c%s m%s p%s versions %d %d %d owner %s length %d children %d%s}", zxid(s.Czxid), zxid(s.Mzxid), zxid(s.Pzxid),
		s.Version, s.Cversion, s.Aversion, owner, s.DataLength, s.NumChildren, t.time(s.Czxid, s.Ctime)+t.time(s.Mzxid, s.Mtime))
}

// checkTimestamp remembers the timestamp of a transaction. It returns a note if an earlier reply gave another
// timestamp for the same zxid, and "" otherwise.
func (t *tape) time(zxid, ms int64) string {
	if known, ok := t.times[zxid]; ok && known != ms {
		return fmt.Sprintf(" of another time by %d ms", ms-known)
	}
	t.times[zxid] = ms
	return ""
}

func (t *tape) event(r reply) string {
	var e wire.WatcherEvent
	d := wire.NewDecoder(r.Body)
	e.Decode(&d)
	at := zxid(r.Zxid)
	if t.older {
		at = "" // events carry a zxid only since 3.9
	}
	return fmt.Sprintf("%d %d %q %s %d", e.Type, e.State, e.Path, at, d.Len())
}

func data(b []byte) string {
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
