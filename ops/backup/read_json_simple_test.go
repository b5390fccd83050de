package backup

import (
	"bufio"
	"encoding/json"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const simpleJSONLine = `{"path":"/a","data":"b c","no_data":true,"acl":["d","e"],"explicit_acls":true}` + "\n"

func TestFastPathOfJSONImportReadsLikeJSONLibrary(t *testing.T) {
	_, isSimple := parseSimpleJSON(simpleJSONLine)
	require.True(t, isSimple, "whether %q is simple", simpleJSONLine)

	// Replace each short part of the line.
	for start := range len(simpleJSONLine) {
		for end := start; end <= min(start+16, len(simpleJSONLine)); end++ {
			for _, other := range []string{"", `"`, `\`, ",", "}", "\t", "é"} {
				line := simpleJSONLine[:start] + other + simpleJSONLine[end:]
				if got, isSimple := parseSimpleJSON(line); isSimple {
					var want record
					assert.NoError(t, json.Unmarshal([]byte(line), &want), "decoding %q", line)
					assert.Equal(t, want, got, "record of %q", line)
				}
			}
		}
	}
}

func TestJSONRecordsKeepTheirOrderInAnyLayout(t *testing.T) {
	long := strings.Repeat("x", 10_000)
	file := `{"path":"/1"} {"path":"/2"}` + "\n" + `{"path":"/3"}` + "\n\n" + `{"path":"/4"} {` + "\n" + `"path":"/5"}` + "\n" +
		`{"path":"/6","data":"` + long + `"}` + "\n" + `{"path":"/7"}` + "\n" + `{"path":"/8"}`

	decode := jsonRecordDecoder(bufio.NewReader(strings.NewReader(file)))
	for _, want := range []string{"/1", "/2", "/3", "/4", "/5", "/6", "/7", "/8"} {
		var r record
		require.NoError(t, decode(&r), "decoding %s", want)
		assert.Equal(t, want, r.Path, "path of the next record")
	}
	assert.ErrorIs(t, decode(new(record)), io.EOF, "error after the last record")
}
