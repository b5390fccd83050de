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
	{OK, "success"},
	{No, "negative result, such as a failed check or no match"},
	{Usage, "invalid usage, or the command would deadlock"},
	{BadData, "bad data, version mismatch, or the znode is not empty"},
	{NotFound, "no such znode, cluster, session, context or file"},
	{Unavailable, "no server is reachable, or the connection was lost before any write"},
	{Internal, "internal error"},
	{CannotCreate, "the znode or file already exists, or cannot be created"},
	{OutcomeUnknown, "connection lost with a write in flight: the write may have been applied"},
	{NotNow, "temporary failure: a lock is busy, a queue is empty, or a timeout expired"},
	{NotAuthorized, "not authorized"},
	{Lost, "the session, lock or znode was lost while the command was running"},
	{CannotRun, "the given command could not be executed"},
	{NoProgram, "the given command was not found"},
	{Signal, "128+n: terminated by signal n; if zooctl runs a command for you, that command's exit code is passed through"},
}
