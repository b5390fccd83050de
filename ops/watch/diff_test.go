package watch

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops"
)

func TestDiffListsChangedJSONFieldsOrTextLines(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ before, after, want string }{
		{"same", "same", ""},
		{`{"a":1,"b":{"c":[1,2]},"odd name":"x"}`, `{"a":1,"b":{"c":[1]},"new":{},"odd name":"<"}`, `+.new {}|-.b.c[1] 2|-["odd name"] "x"|+["odd name"] "<"`},
		{"", `{"a":12345678901234567890}`, "+.a 12345678901234567890"},
		{`{"a":1}`, "no JSON", `-{"a":1}|+no JSON`},
		{"a\nb\nc\nd\n", "a\nc\nx\nd\n", "-b|+x"},
		{"a\nb", "", "-a|-b"},
		{"\xff\xfe", "text", "-2 bytes|+4 bytes"},
		{"a" + strings.Repeat("\nx", 2000), "a" + strings.Repeat("\ny", 2000), strings.Repeat("-x|", 2000) + strings.TrimSuffix(strings.Repeat("+y|", 2000), "|")},
	} {
		got := Diff([]byte(c.before), []byte(c.after))
		want := strings.Split(c.want, "|")
		slices.Sort(want)
		slices.Sort(got)
		if c.want == "" {
			want = nil
		}
		assert.Equal(t, want, got, "Diff, %.40q to %.40q", c.before, c.after)
	}
}

func TestEventsCanBeFilteredByTypePathValueAndStat(t *testing.T) {
	t.Parallel()
	e := Event{Kind: Changed, Path: "/a/b", Stat: ops.Stat{Version: 7, DataLength: 2, NumChildren: 3}, Data: []byte("ok")}
	for text, want := range map[string]bool{
		"event=changed": true, "event!=changed": false, "path~/b$": true, "value=ok": true, "value=ok ": false, "version>6": true, "version>=8": false,
		"children<=3": true, "children<3": false, "size=2": true, "value~^o": true, "value!=": true, "value>1": false,
	} {
		c, err := ParseCondition(text)
		assert.NoError(t, err, "ParseCondition, %s", text)
		assert.Equal(t, want, c.Of(e), "ParseCondition, %s: whether the event matches", text)
		assert.Equal(t, text, c.String(), "ParseCondition, %s: String", text)
	}

	for _, text := range []string{"", "value", "colour=red", "version>many", "value~(", "value!x"} {
		_, err := ParseCondition(text)
		assert.ErrorIs(t, err, ErrCondition, "ParseCondition(%q)", text)
	}
}

func TestDiffOfLongValuesShowsOnlyChangedLines(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	for _, c := range []struct{ lines, distinct, changeEvery int }{
		{1500, 1500, 1499}, {1500, 1, 1499}, {1500, 7, 100}, {50_000, 50_000, 10},
	} {
		var before, after []byte
		want := 0
		for i := range c.lines {
			line := fmt.Sprintf("-- @@ %d @@\n", i%c.distinct)
			before = append(before, line...)
			if i%c.changeEvery == 0 {
				line = "changed\n"
				want += 2
			}
			after = append(after, line...)
		}

		assert.Equal(t, want, len(Diff(before, after)), "Diff, %+v: number of changed lines", c)
	}
}
