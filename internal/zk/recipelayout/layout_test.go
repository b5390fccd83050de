package recipelayout

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// FuzzNames passes arbitrary znode names and data to the parsers, because other clients can create any znode.
func FuzzNames(f *testing.F) {
	for _, name := range []string{
		"", "-", "entry-100-0000000001-X-line", "entry--", "qn-0000000001", "queue-|1A2B3C4D5E6|0000000001", "queue-1", "a.0123456789ab.done",
		"11111111-1111-1111-1111-111111111111-0000000001", "_c_x-lock--000000001", "3 -1", "1000-entry",
	} {
		f.Add(name)
	}

	f.Fuzz(func(t *testing.T, name string) {
		number := ItemNumber(name)
		if number != "" {
			assert.Equal(t, SequenceDigits, len(number), "ItemNumber(%q)", name)
			assert.Contains(t, name, number, "ItemNumber(%q)", name)
		}
		if IsEntry(name) {
			assert.Len(t, Recognize([]string{name}), 1, "Recognize(%q)", name)
		}

		stem, _ := ParseSibling(name)
		assert.True(t, strings.HasPrefix(name, FirstLock(stem)),
			"name compared with the stem from ParseSibling: got %q, want the prefix %q", name, FirstLock(stem))

		mark, number, _ := SplitLockName(name)
		if party := contenderID(name, mark, number); party != name && !IsHexUUID(party) {
			t.Errorf("contenderID(%q) = %q, want the name itself or a UUID", name, party)
		}

		ParseDelay(name)
		CuratorDueTime(name)
		ParseMeeting([]byte(name))
		MemberID(name)
	})
}
