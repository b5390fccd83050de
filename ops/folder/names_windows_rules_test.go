package folder

import "testing"

func TestNamesThatWindowsRefusesAreEscapedThereAndReadEverywhere(t *testing.T) {
	for znode, want := range map[string]string{
		"host:2181": "host%3A2181", `a<>"\|?*`: "a%3C%3E%22%5C%7C%3F%2A", "end.": "end%2E", "end ": "end%20",
		"NUL": "%4EUL", "con.txt": "%63on.txt", "COM1": "%43OM1", "COM10": "COM10", "config": "config", "Käse": "Käse",
	} {
		if got := nameForOS("windows", "/"+znode); got != want {
			t.Errorf("%q is %q on Windows, want %q", znode, got, want)
		}
		if got := nameForOS("linux", "/"+znode); got != znode {
			t.Errorf("%q is %q on Linux", znode, got)
		}
		if got, err := unescapeName(want); got != znode || err != nil {
			t.Errorf("%q is read as %q, %v", want, got, err)
		}
	}
}
