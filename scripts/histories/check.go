package histories

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"
)

// findViolations runs all checks on a history and returns one line per violation.
func findViolations(h []record, faults []span, draw func(string, porcupine.Model, porcupine.LinearizationInfo)) []string {
	return slices.Concat(
		checkOrder(h), checkZxids(h), checkSnapshots(h), checkSessions(h), checkWatches(h), checkSequence(h), checkEphemerals(h),
		checkExpiry(h, faults), checkZnodes(h, draw),
	)
}

// saveHistory writes a failing history, its violations and the fault log to dir.
func saveHistory(dir string, h []record, violations, faultLog []string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}

	f, err := os.OpenFile(filepath.Join(dir, "history.jsonl"), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	err = errors.Join(write(f, h), f.Close())

	for name, lines := range map[string][]string{"violations.txt": violations, "nemesis.txt": faultLog} {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), []byte(strings.Join(lines, "\n")+"\n"), 0o600))
	}
	return err
}

// visualizer returns a function that writes Porcupine's visualization of a znode's operations to an HTML file
// in dir.
func visualizer(dir string) func(string, porcupine.Model, porcupine.LinearizationInfo) {
	return func(path string, m porcupine.Model, info porcupine.LinearizationInfo) {
		if os.MkdirAll(dir, 0o700) == nil {
			name := filepath.Join(dir, strings.ReplaceAll(strings.Trim(path, "/"), "/", "-")+".html")
			_ = porcupine.VisualizePath(m, info, name) // best effort; the history is saved separately
		}
	}
}

// summary counts a history's records by kind and outcome.
func summary(h []record) string {
	count := map[string]int{}
	for i := range h {
		count[strings.TrimSpace(string(h[i].Kind)+" "+string(h[i].Outcome))]++
	}
	var parts []string
	for what, n := range count {
		parts = append(parts, fmt.Sprintf("%s %d", what, n))
	}
	slices.Sort(parts)
	return fmt.Sprintf("%d records: %s", len(h), strings.Join(parts, ", "))
}
