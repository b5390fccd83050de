package backup_test

import (
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/ops/backup"
)

func yamlWith(fields string) string {
	return "format: zooctl-export/1\nroot: /a\n---\npath: /a\n" + fields + "\n---\nend: 1\n"
}

// Unquoted tags, anchors, comments, nulls and collections are rejected. Other unquoted values, such as 007, are read as
// literal text.
func TestYAMLBackupIsRejectedIfValueHasUnquotedSpecialSyntax(t *testing.T) {
	for _, value := range []string{"!Secret99", "!a b", "!", "!!x", "&pw", "#ff0000", "~", "null", `{"a":1}`, "[1]"} {
		_, err := read(yamlWith("data: " + value))
		assert.ErrorIs(t, err, backup.ErrFormat, "read, %s", value)
		assert.ErrorContains(t, err, "put it in quotes", "read, %s", value)
	}
	for _, value := range []string{"", "007", "1.10", "no", "0x10", "2026-01-02", "a!b"} {
		all, err := read(yamlWith("data: " + value))
		require.NoError(t, err, "read, %s", value)
		assert.Equal(t, value, string(all[0].Data), "read, %s: Data", value)
	}
}

func TestUnknownFieldsAreRejectedInJSONAndYAMLBackups(t *testing.T) {
	for _, file := range []string{
		"format: zooctl-export/1\nroot: /a\nnoacl: true\n---\nend: 0\n",
		"format: zooctl-export/1\nroot: /a\npath: /a\n---\nend: 1\n",
		`{"format":"zooctl-export/1","root":"/a","noacl":true}{"end":0}`,
		`{"/a":{"value":"x"}}`,
		`{"/a":{"content":"","acl":[]}}`,
		`{"/a":{}}`,
		yamlWith("sequence: -1"),
	} {
		_, err := read(file)
		assert.ErrorIs(t, err, backup.ErrFormat, "read(%q)", file)
	}
}

func TestInvalidYAMLIsRejectedWithBoundedMemory(t *testing.T) {
	for name, fields := range map[string]string{
		"no separators": strings.Repeat("data: x\npath: /a/b\n", 300_000),
		"one key":       strings.Repeat("data: x\n", 3000),
		"nested keys":   "data:\n" + strings.Repeat("  k: x\n", 3000),
		"merged keys":   "<<:\n" + strings.Repeat("  data: x\n", 3000),
		"long list":     "acl: [" + strings.Repeat("a,", 2_000_000) + "]",
		"aliases":       "acl: [&a 'ip:" + strings.Repeat("1", 100_000) + ":r'" + strings.Repeat(",*a", 3000) + "]",
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := read(yamlWith(fields))
		runtime.ReadMemStats(&after)
		used := after.TotalAlloc - before.TotalAlloc

		require.ErrorIs(t, err, backup.ErrFormat, "read, %s", name)
		assert.LessOrEqual(t, len(err.Error()), 200, "read, %s: length of the error message", name)
		assert.LessOrEqual(t, used, uint64(100<<20), "read, %s: bytes allocated", name)
	}
}
