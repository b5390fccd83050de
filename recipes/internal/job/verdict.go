package job

// Verdict determines what happens to a piece of work after an attempt.
type Verdict int

// The verdicts.
const (
	Done        Verdict = iota // the work is finished
	Later                      // retry later without counting this attempt
	Bad                        // give up without retrying
	Failed                     // retry until the attempt limit is reached
	LeaseLost                  // the work passes to another worker
	Cancelled                  // the caller canceled the command
	WorkerFault                // this worker is unable to work; the attempt does not count
	Interrupted                // the signal that stops the worker also reached the command; the attempt does not count
)

// Exit codes with a special meaning: EX_DATAERR and EX_TEMPFAIL from sysexits.h.
const (
	CodeBad   = 65
	CodeLater = 75
)

// Substitute exit codes for commands that timed out or could not start, following timeout(1) and the shell.
const (
	codeTimeout   = 124
	codeCannotRun = 126
	codeNotFound  = 127
)

// VerdictOf returns the meaning of an exit code.
func VerdictOf(code int) Verdict {
	switch code {
	case 0:
		return Done
	case CodeLater:
		return Later
	case CodeBad:
		return Bad
	}
	return Failed
}
