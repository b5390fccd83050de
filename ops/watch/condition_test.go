package watch

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/ops"
)

// opposites pairs each operator with its negation. Longer operators come first, for prefix matching.
var opposites = []struct{ op, other string }{{"!=", "="}, {"<=", ">"}, {">=", "<"}, {"=", "!="}, {"<", ">="}, {">", "<="}}

// FuzzParseCondition checks that exactly one of a condition and its negation holds. The exception is a numeric
// comparison with a non-numeric value, where both are false.
func FuzzParseCondition(f *testing.F) {
	for _, seed := range []string{"value=ready", "value~^a+$", "version>=3", "size<10", "children != 0", "event=deleted", "path~(", "!=", "value=a=b", "value=!=", "value<1", "size<9999999999999999999"} {
		f.Add(seed, []byte("ready"))
	}

	f.Fuzz(func(t *testing.T, text string, data []byte) {
		c, err := ParseCondition(text)
		if err != nil {
			return
		}
		assert.Equal(t, text, c.String(), "String of the parsed condition")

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
				break // the opposite operator may not accept this operand
			}

			for _, e := range events {
				holds, otherHolds := c.Of(e), other.Of(e)
				if (holds && otherHolds) || (!holds && !otherHolds && !strings.ContainsAny(o.op, "<>")) {
					t.Errorf("%q and %q are both %v for %q, want opposite results", c, other, holds, data)
				}
			}
			break
		}

		for _, e := range events {
			_ = c.Of(e)
		}
	})
}
