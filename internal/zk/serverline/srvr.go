package serverline

import (
	"cmp"
	"strings"
)

// Srvr is a server's answer to the four-letter word srvr, with its values as text.
type Srvr struct {
	Version string            // without the date of the build
	Mode    string            // "" if the server is not serving requests
	Zxid    string            // hexadecimal, after 0x; decimal on old releases of ClickHouse Keeper
	Lines   map[string]string // all values, by their labels
}

// ParseSrvr parses a srvr response. It ignores a truncated last line.
func ParseSrvr(text string) Srvr {
	lines := make(map[string]string)
	for line := range strings.Lines(text) {
		label, value, ok := strings.Cut(strings.TrimSpace(line), ": ")
		if ok && strings.HasSuffix(line, "\n") {
			lines[label] = value
		}
	}
	version, _, _ := strings.Cut(cmp.Or(lines["Zookeeper version"], lines["ClickHouse Keeper version"]), ",")
	return Srvr{Version: version, Mode: lines["Mode"], Zxid: lines["Zxid"], Lines: lines}
}
