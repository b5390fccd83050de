package backup_test

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/ops/backup"
)

const sampleExport = `format: zooctl-export/1
root: /a
---
path: /a
---
path: /a/b
data: |
  two
  lines
acl: ['world:anyone:r']
---
end: 2
stable: false
`

func read(file string) (all []backup.Node, err error) {
	r, err := backup.NewReader(strings.NewReader(file))
	if err != nil {
		return nil, err
	}
	defer r.Close()

	for {
		n, err := r.Next()
		if errors.Is(err, io.EOF) {
			return all, nil
		}
		if err != nil {
			return all, err
		}
		all = append(all, n)
	}
}

func TestReaderAcceptsCommentsAndWindowsLineEndings(t *testing.T) {
	for name, file := range map[string]string{
		"as written":       sampleExport,
		"Windows":          "\ufeff" + strings.ReplaceAll(sampleExport, "\n", "\r\n"),
		"comments, blanks": "# a backup\n" + strings.ReplaceAll(sampleExport, "---\n", "---\n# a znode\n\n"),
	} {
		all, err := read(file)
		require.NoError(t, err, "read, %s", name)
		require.Len(t, all, 2, "read, %s: znodes", name)
		assert.Equal(t, "two\nlines\n", string(all[1].Data), "read, %s: Data", name)
		assert.Len(t, all[1].ACL, 1, "read, %s: ACL", name)
	}
}

func TestReaderRejectsInvalidExport(t *testing.T) {
	for _, test := range []struct{ file, want string }{
		{"", missingHeader},
		{"replicas: 3\n", missingHeader},
		{`{"replicas":3}`, missingHeader},
		{"hello\n", missingHeader},
		{strings.Replace(sampleExport, "two", "na\xefve", 1), "line 8: is not UTF-8: if it was saved as Windows-1252"},
		{"format: zooctl-export/2\nroot: /\nnew: 1\n", "not an export file that this program can read: the file has format version 2, but the newest supported version is 1; use a newer zooctl"},
		{sampleExport[:len(sampleExport)-22], "in record 4 (after the znode /a/b): the record has no path, or the file is truncated here"},
		{`{"format":"zooctl-export/1","root":"/a"}` + "\n" + `{"path":"/a","da`, "in record 2: the file is truncated here"},
		{strings.Replace(sampleExport, "data: |\n  two", "data: |\n\ttwo", 1), "in record 3 (after the znode /a): invalid YAML: line 7: found a tab character where an indentation space is expected"},
		{strings.Replace(sampleExport, "data:", "date:", 1), "in record 3 (after the znode /a): line 7: unknown field date"},
		{strings.Replace(sampleExport, "/a/b", "/b", 1), "in record 3 (after the znode /a): /b is not below /a, the root path in the file header"},
		{strings.Replace(sampleExport, "/a/b", "/a//b", 1), `in record 3 (after the znode /a): path "/a//b": bad path: must not contain an empty component`},
		{strings.Replace(sampleExport, "anyone:r", "", 1), `in record 3 (after the znode /a): invalid ACL: "world:": expected world:anyone:PERMISSIONS`},
		{"\xff\xfe" + "f\x00o\x00", missingHeader},
	} {
		_, err := read(test.file)
		require.ErrorIs(t, err, backup.ErrFormat, "reading %q", test.file)
		assert.Regexp(t, "^"+regexp.QuoteMeta(test.want), err.Error(), "reading %q", test.file)
	}
}

const sampleJSONExport = `{"format":"zooctl-export/1","root":"/a"}
{"path":"/a","version":3,"acl":["world:anyone:r"]}
{"end":1,"stable":true}
`

func TestReaderNamesTheFieldWithAWrongType(t *testing.T) {
	for _, test := range []struct{ file, old, new, want string }{
		{sampleJSONExport, `"end":1`, `"end":1.0`, `the field "end" has the wrong type: got number 1.0, want an integer`},
		{sampleJSONExport, `"end":1`, `"end":"1"`, `the field "end" has the wrong type: got string, want an integer`},
		{sampleJSONExport, `"end":1`, `"end":null`, `the field "end" is null or missing: want an integer`},
		{sampleJSONExport, `3`, `"3"`, `the field "version" has the wrong type: got string, want an integer`},
		{sampleJSONExport, `true`, `1`, `the field "stable" has the wrong type: got number, want true or false`},
		{sampleJSONExport, `"world:anyone:r"`, `1`, `the field "acl" has the wrong type: got number, want a list of strings`},
		{sampleJSONExport, `"root":"/a"`, `"root":1`, `the field "root" has the wrong type: got number, want a string`},
		{sampleJSONExport, `{"end":1,"stable":true}`, `[]`, `expected one JSON object per line, got a JSON array`},
		{sampleExport, `end: 2`, `end: "2"`, `line 12: the field "end" has the wrong type: got string, want an integer`},
		{sampleExport, `end: 2`, `end:`, `the field "end" is null or missing: want an integer`},
		{sampleExport, `end: 2`, `<<: {end: x}`, `the field "end" has the wrong type: got string, want an integer`},
		{sampleExport, `false`, `0`, `the field "stable" has the wrong type: got number, want true or false`},
		{sampleExport, `['world:anyone:r']`, `open`, `the field "acl" has the wrong type: got string, want a list of strings`},
	} {
		_, err := read(strings.Replace(test.file, test.old, test.new, 1))
		assert.ErrorIs(t, err, backup.ErrFormat, "reading an export with %s", test.new)
		assert.ErrorContains(t, err, test.want, "reading an export with %s", test.new)
	}
}

func TestReaderNamesTheMistakeInAPastedExport(t *testing.T) {
	const misplacedHeader = "a JSON export must have its header on the first line"
	records := strings.Fields(sampleJSONExport)
	for _, test := range []struct{ file, want string }{
		{"[" + strings.Join(records, ",") + "]", misplacedHeader},
		{"[\n  " + strings.Join(records, ",\n  ") + "\n]\n", misplacedHeader},
		{"// a comment\n" + sampleJSONExport, misplacedHeader},
		{"# a comment\n" + sampleJSONExport, misplacedHeader},
		{"```json\n" + sampleJSONExport + "```\n", misplacedHeader},
		{"```yaml\n" + sampleExport + "```\n", "line 1 is a Markdown code fence"},
		{strings.ReplaceAll(sampleExport, " ", "\u00a0"), "line 1 has a no-break space"},
		{strings.Replace(sampleExport, "format: ", "format:\u00a0", 1), "line 1 has a no-break space"},
		{strings.Replace(sampleExport, "path: ", "path:\u00a0", 1), "line 4 has a no-break space"},
		{strings.Replace(sampleExport, "  two", "\u00a0\u00a0two", 1), "line 8 has a no-break space"},
		{strings.Replace(sampleExport, "acl:", "\tacl:", 1), "tab"},
	} {
		_, err := read(test.file)
		assert.ErrorIs(t, err, backup.ErrFormat, "reading %q", test.file)
		assert.ErrorContains(t, err, test.want, "reading %q", test.file)
	}

	for _, file := range []string{
		"# JSON records are YAML documents too\n" + strings.Join(records, "\n---\n"),
		strings.Replace(sampleExport, "  two\n", "  ```\n  prix:\u00a02\n", 1),
	} {
		_, err := read(file)
		assert.NoError(t, err, "reading %q", file)
	}
}

func FuzzRead(f *testing.F) {
	f.Add(sampleExport)
	f.Add("{\"format\":\"zooctl-export/1\",\"root\":\"/\"}\n{\"path\":\"/\",\"data_b64\":\"/w==\"}\n{\"end\":1}\n")
	f.Add("\x28\xb5\x2f\xfd")
	f.Add("format: &a zooctl-export/1\nroot: *a\n")
	f.Fuzz(func(t *testing.T, file string) {
		_, err := read(file)
		if err != nil {
			assert.NotEmpty(t, err.Error(), "error message for %q", file)
		}
	})
}

func TestReadingABackupFailsIfRecordsFollowItsEndMarker(t *testing.T) {
	const lines = `{"format":"zooctl-export/1","root":"/a"}` + "\n" + `{"path":"/a"}` + "\n" + `{"end":1}` + "\n"
	for name, file := range map[string]string{
		"appended record":   sampleExport + "---\npath: /a/c\n",
		"without separator": sampleExport + "path: /a/c\n",
		"two exports":       lines + lines,
		"half a record":     lines + `{"path":`,
	} {
		_, err := read(file)
		assert.ErrorIs(t, err, backup.ErrFormat, "read, %s", name)
		assert.ErrorContains(t, err, "must be the last", "read, %s", name)
	}

	for _, file := range []string{sampleExport + "\n---\n# done\n", lines + "\n\n"} {
		_, err := read(file)
		assert.NoError(t, err, "read(%q)", file)
	}
}

func TestReaderRejectsTruncatedCompressedFile(t *testing.T) {
	var zstd, gz bytes.Buffer
	_, err := backup.Write(t.Context(), treeOf(t, "path: /r"), &zstd, backup.Format{Zstd: true}, nil)
	w := gzip.NewWriter(&gz)
	io.WriteString(w, sampleExport)
	require.NoError(t, errors.Join(err, w.Close()))

	for name, file := range map[string]string{"zstd": zstd.String(), "gzip": gz.String()} {
		_, err := read(file)
		require.NoError(t, err, "read, %s", name)

		for n := range len(file) {
			_, err := read(file[:n])
			require.ErrorIs(t, err, backup.ErrFormat, "read, %s, %d of %d bytes", name, n, len(file))
		}
	}
}

const missingHeader = "not an export file: the format header is missing; the export command shows the format, and a directory with one plain file per znode also works"
