// Package exit defines zooctl's exit codes. Codes 64 to 77 follow sysexits.h.
package exit

// Exit codes. [Meanings] has the descriptions shown in help.
const (
	OK             = 0
	No             = 1 // a negative answer, such as no match
	Usage          = 64
	BadData        = 65
	NotFound       = 66
	Unavailable    = 69
	Internal       = 70
	CannotCreate   = 73
	OutcomeUnknown = 74 // a write got no reply and may have been applied
	NotNow         = 75 // a temporary failure: busy, empty or timed out
	NotAuthorized  = 77
	Lost           = 79  // the session, lease or znode was lost while the command ran
	CannotRun      = 126 // the child command cannot be executed
	NoProgram      = 127 // the child command was not found
	Signal         = 128 // plus the number of the signal
)

// Meanings lists every exit code with its description.
var Meanings = []struct {
	Code    int
	Meaning string
}{
	{OK, "done"},
	{No, "the answer is no"},
	{Usage, "wrong usage, or it would deadlock"},
	{BadData, "bad data, wrong version, or not empty"},
	{NotFound, "no such znode, cluster, session, context or file"},
	{Unavailable, "no server reachable, or the connection was lost with nothing written"},
	{Internal, "internal error"},
	{CannotCreate, "exists already, cannot create"},
	{OutcomeUnknown, "connection lost with a write in flight: it may have been applied"},
	{NotNow, "not now: busy, empty or timed out"},
	{NotAuthorized, "not authorized"},
	{Lost, "lost while running: session, lease, or the znode was deleted"},
	{CannotRun, "the command to run cannot be run"},
	{NoProgram, "the command to run was not found"},
	{Signal, "128+n: ended by signal n; else, from commands that run one, its own code"},
}
