package backup_test

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/ops/backup"
)

const written = `format: zooctl-export/1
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

func TestFileThatAnEditorHasChangedIsRead(t *testing.T) {
	for name, file := range map[string]string{
		"as written":       written,
		"Windows":          "\ufeff" + strings.ReplaceAll(written, "\n", "\r\n"),
		"comments, blanks": "# a backup\n" + strings.ReplaceAll(written, "---\n", "---\n# a znode\n\n"),
	} {
		all, err := read(file)
		if err != nil || len(all) != 2 || string(all[1].Data) != "two\nlines\n" || len(all[1].ACL) != 1 {
			t.Errorf("%s: %+v %v", name, all, err)
		}
	}
}

func TestFileThatIsNoExportIsRefused(t *testing.T) {
	for _, test := range []struct{ file, want string }{
		{"", missingHeader},
		{"replicas: 3\n", missingHeader},
		{`{"replicas":3}`, missingHeader},
		{"hello\n", missingHeader},
		{strings.Replace(written, "two", "na\xefve", 1), "line 8: is not UTF-8: if it was saved as Windows-1252"},
		{"format: zooctl-export/2\nroot: /\nnew: 1\n", "not an export file that this program can read: the file has format version 2, but the newest supported version is 1; use a newer zooctl"},
		{written[:len(written)-22], "in record 4 (after the znode /a/b): the record has no path, or the file is truncated here"},
		{`{"format":"zooctl-export/1","root":"/a"}` + "\n" + `{"path":"/a","da`, "in record 2: the file is truncated here"},
		{strings.Replace(written, "data: |\n  two", "data: |\n\ttwo", 1), "in record 3 (after the znode /a): invalid YAML: line 7: found a tab character where an indentation space is expected"},
		{strings.Replace(written, "data:", "date:", 1), "in record 3 (after the znode /a): line 7: unknown field date"},
		{strings.Replace(written, "/a/b", "/b", 1), "in record 3 (after the znode /a): /b is not below /a, the root path in the file header"},
		{strings.Replace(written, "/a/b", "/a//b", 1), `in record 3 (after the znode /a): path "/a//b": bad path: must not contain an empty component`},
		{strings.Replace(written, "anyone:r", "", 1), `in record 3 (after the znode /a): invalid ACL: "world:": expected world:anyone:PERMISSIONS`},
		{"\xff\xfe" + "f\x00o\x00", missingHeader},
	} {
		_, err := read(test.file)
		if !errors.Is(err, backup.ErrFormat) || !strings.HasPrefix(err.Error(), test.want) {
			t.Errorf("%q\n got %v\nwant %s", test.file, err, test.want)
		}
	}
}

func FuzzRead(f *testing.F) {
	f.Add(written)
	f.Add("{\"format\":\"zooctl-export/1\",\"root\":\"/\"}\n{\"path\":\"/\",\"data_b64\":\"/w==\"}\n{\"end\":1}\n")
	f.Add("\x28\xb5\x2f\xfd")
	f.Add("format: &a zooctl-export/1\nroot: *a\n")
	f.Fuzz(func(t *testing.T, file string) {
		if _, err := read(file); err != nil && err.Error() == "" {
			t.Error("an error without a text")
		}
	})
}

func TestRecordsAfterTheEndAreNotDropped(t *testing.T) {
	const lines = `{"format":"zooctl-export/1","root":"/a"}` + "\n" + `{"path":"/a"}` + "\n" + `{"end":1}` + "\n"
	for name, file := range map[string]string{
		"appended record":   written + "---\npath: /a/c\n",
		"without separator": written + "path: /a/c\n",
		"two exports":       lines + lines,
		"half a record":     lines + `{"path":`,
	} {
		if _, err := read(file); !errors.Is(err, backup.ErrFormat) || !strings.Contains(err.Error(), "must be the last") {
			t.Errorf("%s: %v", name, err)
		}
	}
	for _, file := range []string{written + "\n---\n# done\n", lines + "\n\n"} {
		if _, err := read(file); err != nil {
			t.Errorf("%q: %v", file, err)
		}
	}
}

func TestCompressedFileThatIsCutAnywhereIsRefused(t *testing.T) {
	var zstd, gz bytes.Buffer
	_, err := backup.Write(t.Context(), treeOf(t, "path: /r"), &zstd, backup.Format{Zstd: true}, nil)
	w := gzip.NewWriter(&gz)
	io.WriteString(w, written)
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	for name, file := range map[string]string{"zstd": zstd.String(), "gzip": gz.String()} {
		if _, err := read(file); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		for n := range len(file) {
			if _, err := read(file[:n]); !errors.Is(err, backup.ErrFormat) {
				t.Fatalf("%s, %d of %d bytes: %v", name, n, len(file), err)
			}
		}
	}
}

const missingHeader = "not an export file: the format header is missing; the export command shows the format, and a directory with one plain file per znode also works"
