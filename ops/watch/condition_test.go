package watch

import (
	"strings"
	"testing"

	"github.com/zooctl/zooctl/ops"
)

// opposites are operators of which exactly one holds, whatever is compared. Longer ones come first.
var opposites = []struct{ op, other string }{{"!=", "="}, {"<=", ">"}, {">=", "<"}, {"=", "!="}, {"<", ">="}, {">", "<="}}

// FuzzParseCondition checks that every condition can be judged, and that the opposite of a
// condition holds exactly where the condition does not. A text is neither less than a number nor
// greater.
func FuzzParseCondition(f *testing.F) {
	for _, seed := range []string{"value=ready", "value~^a+$", "version>=3", "size<10", "children != 0", "event=deleted", "path~(", "!=", "value=a=b", "value=!=", "value<1", "size<9999999999999999999"} {
		f.Add(seed, []byte("ready"))
	}
	f.Fuzz(func(t *testing.T, text string, data []byte) {
		c, err := ParseCondition(text)
		if err != nil {
			return
		}
		if c.String() != text {
			t.Errorf("%q is written %q", text, c)
		}
		events := []Event{
			{Kind: Changed, Path: "/a", Stat: ops.Stat{Version: 3, DataLength: int32(len(data)), NumChildren: 1}, Data: data},
			{Kind: Deleted, Path: "/a", Before: data},
		}
		at := strings.IndexAny(text, "=!~<>")
		for _, o := range opposites {
			operand, ok := strings.CutPrefix(text[at:], o.op)
			if !ok {
				continue
			}
			other, err := ParseCondition(text[:at] + o.other + operand)
			if err != nil {
				break // "=" takes any text, "<" and "<=" a number
			}
			for _, e := range events {
				holds, otherHolds := c.Of(e), other.Of(e)
				if (holds && otherHolds) || (!holds && !otherHolds && !strings.ContainsAny(o.op, "<>")) {
					t.Errorf("%q and %q: both are %v of %q", c, other, holds, data)
				}
			}
			break
		}
		for _, e := range events {
			_ = c.Of(e)
		}
	})
}
