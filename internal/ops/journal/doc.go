// Package journal implements a local undo journal, which saves the state of znodes before a command changes
// them.
//
// A command collects its changes in a [Draft], stores the draft with [Journal.Save], and only then writes to
// the servers. Each change records both the old and the new state, so [Journal.Undo] does not need to know
// whether the command finished. It restores znodes that are in the new state and skips znodes that are in the
// old state. If another client has modified any of them, it restores nothing.
//
// A command that does not save its changes calls [Journal.MarkUnsaved], so that [Journal.Last] does not
// return an older command in its place.
//
// Journal files contain znode values, which may be secret. Only their owner can read them, and old entries
// are deleted automatically.
package journal
