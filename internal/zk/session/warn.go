package session

// Warner lets recipes report warnings through the OnMessage function of a connection.
//
// ops.Conn embeds a Warner. A Warner must have no exported methods or fields, because they would become part of the
// public API.
type Warner struct{ onMessage func(string) }

// NewWarner returns a Warner that calls onMessage, which may be nil.
func NewWarner(onMessage func(string)) Warner { return Warner{onMessage} }

func (w *Warner) warner() *Warner { return w }

// Warn reports a warning to the user of c, which is an *ops.Conn.
func Warn(c interface{ warner() *Warner }, line string) {
	if onMessage := c.warner().onMessage; onMessage != nil {
		onMessage(line)
	}
}
