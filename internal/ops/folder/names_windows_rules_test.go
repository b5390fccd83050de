package folder

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestNamesInvalidOnWindowsAreEscapedOnlyOnWindows(t *testing.T) {
	for znode, want := range map[string]string{
		"host:2181": "host%3A2181", `a<>"\|?*`: "a%3C%3E%22%5C%7C%3F%2A", "end.": "end%2E", "end ": "end%20",
		"NUL": "%4EUL", "con.txt": "%63on.txt", "COM1": "%43OM1", "COM10": "COM10", "config": "config", "Käse": "Käse",
	} {
		assert.Equal(t, want, nameForOS("windows", "/"+znode), "file name for %q on Windows", znode)
		assert.Equal(t, znode, nameForOS("linux", "/"+znode), "file name for %q on Linux", znode)
		got, err := unescapeName(want)
		assert.NoError(t, err, "unescapeName(%q)", want)
		assert.Equal(t, znode, got, "unescapeName(%q)", want)
	}
}
