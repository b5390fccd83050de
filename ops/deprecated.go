package ops

import "time"

// ErrAlive is the old name of [ErrRecreated].
//
// Deprecated: use ErrRecreated.
var ErrAlive = ErrRecreated

// DoubtAfter is the old name of [Conn.SuspectAfter].
//
// Deprecated: use SuspectAfter.
func (c *Conn) DoubtAfter() time.Duration { return c.SuspectAfter() }
