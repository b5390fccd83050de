package znode

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/ops/watch"
	"github.com/zooctl/zooctl/recipes/runner"
)

// commandForEvents returns a function that builds the child command for a batch of events. The child receives
// the events on stdin and in environment variables.
func commandForEvents(a *cli.App, t *cli.Target, argv []string, diff bool) func([]watch.Event) runner.Command {
	noticeOmittedPaths := sync.OnceFunc(func() {
		a.IO.Notice("ZOOCTL_PATHS is empty, because the changed paths exceed 100 KiB; the command can read all changes from stdin")
	})
	return func(events []watch.Event) runner.Command {
		run := a.Processes.ChildCommand(t, argv)
		run.SuspendSignals = nil // a signal that terminates the child also stops the watch
		run.Stdin = &eventJSONReader{events: events, diff: diff}
		paths := pathLines(events)
		if paths == "" && slices.ContainsFunc(events, func(e watch.Event) bool { return e.Path != "" }) {
			noticeOmittedPaths()
		}
		run.Env = append(run.Env, eventEnv(events, paths)...)
		return run
	}
}

// eventJSONReader is an io.Reader that produces one JSON line per event. It encodes lazily, because a batch can be
// a whole subtree and many commands never read stdin.
type eventJSONReader struct {
	events []watch.Event // events not yet encoded
	diff   bool
	lines  bytes.Buffer
}

func (r *eventJSONReader) Read(p []byte) (int, error) {
	enc := json.NewEncoder(&r.lines)
	enc.SetEscapeHTML(false)
	for ; len(r.events) > 0 && r.lines.Len() < len(p); r.events = r.events[1:] {
		if err := enc.Encode(newEventOutput(r.events[0], true, r.diff)); err != nil {
			return 0, err
		}
	}
	return r.lines.Read(p)
}

// eventEnv returns the environment variables that describe a batch of events.
func eventEnv(events []watch.Event, paths string) []string {
	if len(events) == 0 {
		return nil
	}
	e := events[len(events)-1]
	return []string{
		"ZOOCTL_EVENTS=" + strconv.Itoa(len(events)), "ZOOCTL_EVENT=" + string(e.Kind), "ZOOCTL_PATH=" + e.Path,
		"ZOOCTL_VERSION=" + strconv.Itoa(int(e.Stat.Version)), "ZOOCTL_ZXID=" + strconv.FormatInt(e.Zxid, 10),
		"ZOOCTL_PATHS=" + paths,
	}
}

// maxPathsEnvBytes keeps ZOOCTL_PATHS below Linux's limit of 128 KiB per environment variable.
const maxPathsEnvBytes = 100 << 10

// pathLines returns the distinct paths of the events, one per line, or "" if they exceed maxPathsEnvBytes bytes.
func pathLines(events []watch.Event) string {
	var paths []string
	size := -1                        // the last line has no newline
	seen := map[string]bool{"": true} // skip "gap" events, which report an outage and have no path
	for _, e := range events {
		if seen[e.Path] {
			continue
		}
		size += len(e.Path) + 1
		if size > maxPathsEnvBytes {
			return ""
		}
		seen[e.Path] = true
		paths = append(paths, e.Path)
	}
	return strings.Join(paths, "\n")
}
