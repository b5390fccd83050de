package recipelayout

import (
	"strings"
	"testing"
)

// FuzzNames gives any name or value to the parsers: other clients choose them.
func FuzzNames(f *testing.F) {
	for _, name := range []string{
		"", "-", "entry-100-0000000001-X-line", "entry--", "qn-0000000001", "queue-|1A2B3C4D5E6|0000000001", "queue-1", "a.0123456789ab.done",
		"11111111-1111-1111-1111-111111111111-0000000001", "_c_x-lock--000000001", "3 -1", "1000-entry",
	} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		if number := ItemNumber(name); number != "" && (len(number) != SequenceDigits || !strings.Contains(name, number)) {
			t.Errorf("%q has the number %q", name, number)
		}
		if IsEntry(name) && len(Recognize([]string{name})) != 1 {
			t.Errorf("%q is the entry of no recipe", name)
		}
		if stem, _ := ParseSibling(name); !strings.HasPrefix(name, FirstLock(stem)) {
			t.Errorf("%q is beside %q", name, stem)
		}
		mark, number, _ := SplitLockName(name)
		if party := ContenderID(name, mark, number); party != name && !IsHexUUID(party) {
			t.Errorf("%q is of the client %q", name, party)
		}
		ParseDelay(name)
		CuratorDueTime(name)
		ParseMeeting([]byte(name))
		MemberID(name)
	})
}
