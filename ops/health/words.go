package health

import (
	"cmp"
	"errors"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/internal/zk/serverline"
)

// Errors for unusable replies.
var (
	errTruncated    = errors.New("the answer is cut short")
	errNotZooKeeper = errors.New("the answer is not ZooKeeper's")
)

// wholeLines removes an unterminated last line, which may be truncated.
func wholeLines(text string) string { return text[:strings.LastIndexByte(text, '\n')+1] }

// srvrNames maps the labels in a srvr reply to metric names.
var srvrNames = map[string]string{
	"Received": Received, "Sent": "packets_sent", "Connections": Connections, "Outstanding": Outstanding, "Node count": Znodes,
}

// clickHousePrefix marks Server.Version as a ClickHouse Keeper version.
const clickHousePrefix = "Keeper "

// parseSrvrReply parses the reply to the four-letter word srvr into s.
func parseSrvrReply(s *Server, text string) error {
	a := serverline.ParseSrvr(text)
	s.Version = cmp.Or(shortVersion(a.Version), s.Version)
	s.Role = cmp.Or(Role(a.Mode), s.Role)
	if zxid, err := strconv.ParseUint(a.Zxid, 0, 64); err == nil {
		s.Zxid = int64(zxid)
	}

	if latency, ok := a.Lines["Latency min/avg/max"]; ok {
		for i, v := range strings.SplitN(latency, "/", 3) {
			s.Metrics.put([]string{"min_latency", AvgLatency, MaxLatency}[i], v)
		}
	}
	for label, name := range srvrNames {
		if value, ok := a.Lines[label]; ok {
			s.Metrics.put(name, value)
		}
	}

	switch {
	case s.Version == "":
		return errNotZooKeeper
	case s.Role == "":
		return errTruncated
	}
	return nil
}

// shortVersion extracts "3.9.5" from a version such as "3.9.5-e454e8c7, built on …". An embedded server's
// version keeps its suffix, which identifies zooctl.
func shortVersion(version string) string {
	version, _, _ = strings.Cut(version, ",")
	if number, ok := strings.CutPrefix(version, "v"); ok { // only ClickHouse Keeper uses a "v" prefix
		version = clickHousePrefix + number
	}
	if number, _, ok := strings.Cut(version, "-"); ok && !strings.Contains(version, "zooctl") {
		return number
	}
	return version
}

// parseMntrReply parses the reply to the four-letter word mntr into s.
func parseMntrReply(s *Server, text string) error {
	before := len(s.Metrics)
	for line := range strings.Lines(wholeLines(text)) {
		key, value, ok := strings.Cut(strings.TrimSpace(line), "\t")
		name, ours := strings.CutPrefix(key, "zk_")
		if ok && ours {
			s.setReportedValue(name, value)
		}
	}
	s.Metrics.normalizeNames()

	switch {
	case len(s.Metrics) == before:
		return errNotZooKeeper
	case !strings.HasSuffix(text, "\n"):
		return errTruncated
	}
	return nil
}

// parseConf parses the settings in a conf reply, ignoring the membership section.
func parseConf(text string) (map[string]string, error) {
	text, _, ensemble := strings.Cut(text, "membership:")
	conf := make(map[string]string)
	for line := range strings.Lines(wholeLines(text)) {
		if key, value, ok := strings.Cut(strings.TrimSpace(line), "="); ok {
			conf[key] = value
		}
	}

	switch {
	case len(conf) == 0:
		return nil, errNotZooKeeper
	case !ensemble && !strings.HasSuffix(text, "\n"):
		return conf, errTruncated
	}
	return conf, nil
}
