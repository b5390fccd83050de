package backup

import (
	"bufio"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// decodeAll returns the records of a YAML file, and the error that ends it.
func decodeAll(file string) (records []record, end string) {
	limit := &limitedReader{r: strings.NewReader(file), max: len(file)}
	decode := yamlRecordDecoder(bufio.NewReader(limit), limit, len(file))
	for {
		var r record
		if err := decode(&r); err != nil {
			return records, err.Error()
		}
		records = append(records, r)
	}
}

// compareDecoding checks that the fast path does not change how a record and its successor are read. A space after the
// separators turns it off.
func compareDecoding(t *testing.T, fields string) {
	t.Helper()
	file := "root: /\n---\npath: /first\n---\n" + fields + "\n---\npath: /last\n---\nunknown: 1\n"

	want, wantEnd := decodeAll(strings.ReplaceAll(file, "\n---\n", "\n--- \n"))
	got, gotEnd := decodeAll(file)
	assert.Equal(t, wantEnd, gotEnd, "error after %q", fields)

	// The library reads ahead, so it may notice a syntax error a few records early.
	if strings.Contains(wantEnd, "unknown field unknown") {
		assert.Equal(t, want, got, "records with %q", fields)
	}
}

func TestFastPathOfYAMLImportReadsLikeYAMLLibrary(t *testing.T) {
	t.Parallel()

	random := rand.New(rand.NewPCG(1, 2))
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	word := func() (s string) {
		for range random.IntN(3) {
			s += pick("null", "True", "on", "abc", "/a", "1", " ", ": ", " #", "', '", string(rune(' '+random.IntN(96))), "é")
		}
		return s
	}

	simple := 0
	for range 3000 {
		key := pick("path", "data", "data", "acl", "no_data", "explicit_acls")
		value := pick(word(), word(), "'"+word()+"'", `"`+word()+`"`, "['"+word()+"']", "true")
		compareDecoding(t, pick("path: /a\n", "path: /a\n", "")+key+": "+value+pick("", "", "", "\n  more", "\n# comment"))

		if new(record).setSimpleField(key, value) {
			simple++
		}
	}

	assert.GreaterOrEqual(t, simple, 500, "fields that setSimpleField supports")
}
