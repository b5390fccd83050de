package backup

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/text/yamltext"
)

// compareWithLibrary checks that appendSimpleYAML encodes r as the YAML library does. It reports whether
// appendSimpleYAML supports r.
func compareWithLibrary(t *testing.T, r record) bool {
	t.Helper()
	got, simple := appendSimpleYAML(nil, r)
	want, err := yamltext.Marshal(r)
	if simple {
		assert.NoError(t, err, "YAML encoding of %+v", r)
		assert.Equal(t, string(want), string(got), "YAML encoding of %+v", r)
	}
	return simple
}

func TestFastPathOfYAMLExportProducesSameOutputAsYAMLLibrary(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	random := rand.New(rand.NewPCG(1, 2))
	parts := []string{"null", "false", "True", "abc", "/", "{", "[", " ", ": ", " #", "---", "1", "\n", "é", " many words that make a long line"}
	word := func() (s string) {
		for range random.IntN(7) {
			if s += parts[random.IntN(len(parts))]; random.IntN(2) == 0 {
				s += string(rune(' ' + random.IntN(96)))
			}
		}
		return s
	}

	simple := 0
	for i := range 5000 {
		r := record{Path: "/a", Null: i%3 == 0, Ephemeral: i%5 == 0, Sequence: int64(i % 7), Version: int64(i%4 - 1)}
		switch i % 3 {
		case 0:
			r.Path += word()
		case 1:
			r.Data = text(word())
		default:
			r.Base64 = text(word())
		}
		if compareWithLibrary(t, r) {
			simple++
		}
	}

	assert.GreaterOrEqual(t, simple, 1000, "records that appendSimpleYAML supports")
}

func FuzzSimpleYAML(f *testing.F) {
	f.Add("/a b", `{"it's": 1}`)
	f.Add("/a:", "host=a:2181 #b")
	f.Fuzz(func(t *testing.T, path, data string) { compareWithLibrary(t, record{Path: path, Data: text(data)}) })
}
