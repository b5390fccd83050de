// Package journal keeps what znodes were before a command changed them, so that its user can undo it.
//
// A command collects its changes in a [Draft], stores that with [Journal.Save], and only then writes to
// the servers. A change names the state before and after it. So [Journal.Undo] needs no word of how the
// command ended: it restores the znodes that are as the command left them, skips those that are as they
// were before it, and refuses all if another client has changed one since.
//
// A command that is not saved calls [Journal.MarkUnsaved], so that [Journal.Last] does not reach past it.
//
// The files hold values, which may be secrets. Only their owner can read them, and the oldest are
// deleted.
package journal
