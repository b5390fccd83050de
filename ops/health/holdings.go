package health

import (
	"context"
	"encoding/json"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/ops"
)

// Holding lists the ephemeral znodes and watches of a session on one server.
type Holding struct {
	Ephemerals []string // complete, since every server knows all ephemerals
	Watches    []string // only the watches set on this server
}

// holdingQueries are the four-letter words that list ephemeral znodes and watches, each with the equivalent
// AdminServer command and field.
var holdingQueries = []struct {
	word, command, field string
	of                   func(*Holding) *[]string
}{
	{"dump", "dump", "session_id_to_ephemeral_paths", func(h *Holding) *[]string { return &h.Ephemerals }},
	{"wchc", "watches", "session_id_to_watched_paths", func(h *Holding) *[]string { return &h.Watches }},
}

// readSessionHoldings fetches the ephemeral znodes and watches of each session.
func (t *target) readSessionHoldings(ctx context.Context, a *replyCollector) {
	all := make(map[int64]*Holding)
	for _, h := range holdingQueries {
		text, err := t.fourLetterWord(ctx, h.word)
		paths := parsePaths(text)
		if err != nil && t.cfg.AdminPort != 0 {
			var answer json.RawMessage
			if answer, err = ops.AdminCommand(ctx, t.address, t.cfg.AdminPort, h.command); err == nil {
				paths, err = parseAdminPaths(answer, h.field)
			}
		}
		a.addUnseen(appendUnseen(nil, h.word, err)...)

		for session, some := range paths {
			if all[session] == nil {
				all[session] = &Holding{}
			}
			*h.of(all[session]) = some
		}
	}

	a.mu.Lock()
	defer a.mu.Unlock()
	a.Holdings = all
}

// parsePaths returns the paths by session from a dump or wchc reply, where a line with a session ID is
// followed by tab-indented paths.
func parsePaths(text string) map[int64][]string {
	all := make(map[int64][]string)
	session := int64(0)
	for line := range strings.Lines(wholeLines(text)) {
		line = strings.TrimSuffix(line, "\n")
		path, isBelow := strings.CutPrefix(line, "\t")
		switch {
		case !isBelow:
			id, err := strconv.ParseUint(strings.TrimSuffix(strings.TrimPrefix(line, "0x"), ":"), 16, 64)
			session = int64(id)
			if err != nil {
				session = 0
			}
		case session != 0 && strings.HasPrefix(path, "/"):
			all[session] = append(all[session], path)
		}
	}
	return all
}

// parseAdminPaths is like parsePaths for an AdminServer reply, which has decimal session IDs.
func parseAdminPaths(answer []byte, field string) (map[int64][]string, error) {
	var reported map[string]json.RawMessage
	if err := json.Unmarshal(answer, &reported); err != nil {
		return nil, err
	}
	all := make(map[int64][]string)
	return all, json.Unmarshal(reported[field], &all)
}
