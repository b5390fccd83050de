package backup_test

import (
	"errors"
	"runtime"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/ops/backup"
)

func yamlWith(fields string) string {
	return "format: zooctl-export/1\nroot: /a\n---\npath: /a\n" + fields + "\n---\nend: 1\n"
}

func TestValueInYAMLIsKeptOrRefused(t *testing.T) {
	for _, value := range []string{"!Secret99", "!a b", "!", "!!x", "&pw", "#ff0000", "~", "null", `{"a":1}`, "[1]"} {
		if _, err := read(yamlWith("data: " + value)); !errors.Is(err, backup.ErrFormat) || !strings.Contains(err.Error(), "put it in quotes") {
			t.Errorf("%s: %v", value, err)
		}
	}
	for _, value := range []string{"", "007", "1.10", "no", "0x10", "2026-01-02", "a!b"} {
		if all, err := read(yamlWith("data: " + value)); err != nil || string(all[0].Data) != value {
			t.Errorf("%s: %+v, %v", value, all, err)
		}
	}
}

func TestUnknownFieldsAreRefusedInEveryFormat(t *testing.T) {
	for _, file := range []string{
		"format: zooctl-export/1\nroot: /a\nnoacl: true\n---\nend: 0\n",
		"format: zooctl-export/1\nroot: /a\npath: /a\n---\nend: 1\n",
		`{"format":"zooctl-export/1","root":"/a","noacl":true}{"end":0}`,
		`{"/a":{"value":"x"}}`,
		`{"/a":{"content":"","acl":[]}}`,
		`{"/a":{}}`,
		yamlWith("sequence: -1"),
	} {
		if _, err := read(file); !errors.Is(err, backup.ErrFormat) {
			t.Errorf("%q: %v", file, err)
		}
	}
}

func TestBadYAMLIsRefusedInLittleMemory(t *testing.T) {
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
		if !errors.Is(err, backup.ErrFormat) || len(err.Error()) > 200 || used > 100<<20 {
			t.Errorf("%s: %d bytes allocated: %.300v", name, used, err)
		}
	}
}
