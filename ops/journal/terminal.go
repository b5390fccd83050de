package journal

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
	"time"
)

// terminalMarkSuffix ends the name of a mark that belongs to one terminal. [Journal.Last] ignores such marks, but they
// are moved and pruned with the others.
const terminalMarkSuffix = "-terminal"

// MarkUnsavedOnTerminal records for [Journal.UnrevertedOnTerminal] that the command e is changing an ensemble without
// saving an entry. Each terminal has its own mark, which other writers cannot overwrite. Like [Journal.MarkUnsaved],
// it reports no errors. Call unmark if the command ends up writing nothing.
func (j Journal) MarkUnsavedOnTerminal(e Entry) (unmark func()) {
	ids, _ := j.entryIDs()
	if len(ids) == 0 {
		return func() {}
	}

	e.Time = time.Now()
	text, _ := json.Marshal(header{Terminal: e.Terminal, EnsembleName: e.EnsembleName, Entry: e})
	name := j.entryPath(ids[len(ids)-1]) + markSuffix(e.Ensemble+"\n"+e.Terminal) + terminalMarkSuffix
	return writeMark(name, text)
}

// UnrevertedOnTerminal returns the commands that ran on the same terminal after e and have not been undone, the newest
// first. They may have changed any ensemble. A command that saved no entry has the ID 0.
func (j Journal) UnrevertedOnTerminal(e Entry) ([]Entry, error) {
	later, err := j.List()
	if err != nil {
		return nil, err
	}
	later = slices.DeleteFunc(later, func(other Entry) bool {
		return other.ID <= e.ID || other.Terminal != e.Terminal || other.Undone || other.isUndo()
	})

	marks, err := j.unsavedMarks()
	for name, after := range marks {
		if after < e.ID || !strings.HasSuffix(name, terminalMarkSuffix) {
			continue
		}

		// A mark is unreadable while its command is writing it, or if the disk was full.
		var h header
		text, _ := os.ReadFile(name)
		if json.Unmarshal(text, &h) == nil && h.Terminal == e.Terminal {
			later = append(later, h.entry())
		}
	}

	slices.SortStableFunc(later, func(a, b Entry) int { return b.Time.Compare(a.Time) })
	return later, err
}
