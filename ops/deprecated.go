package ops

import (
	"context"
	"time"
)

// ErrAlive is the old name of [ErrRecreated].
//
// Deprecated: use ErrRecreated.
var ErrAlive = ErrRecreated

// DoubtAfter is the old name of [Conn.SuspectAfter].
//
// Deprecated: use SuspectAfter.
func (c *Conn) DoubtAfter() time.Duration { return c.SuspectAfter() }

// Word is the old name of [FourLetterWord].
//
// Deprecated: use FourLetterWord.
func Word(ctx context.Context, server string, secure *TLS, word string) (string, error) {
	return FourLetterWord(ctx, server, secure, word)
}

// Ticket is the old name of [SessionHandle].
//
// Deprecated: use SessionHandle.
type Ticket = SessionHandle

// Ticket is the old name of [Conn.SessionHandle].
//
// Deprecated: use SessionHandle.
func (c *Conn) Ticket() SessionHandle { return c.SessionHandle() }

// Awake is the old name of [MonotonicNow].
//
// Deprecated: use MonotonicNow.
func Awake() time.Duration { return MonotonicNow() }
