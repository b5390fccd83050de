package job

// Verdict determines what happens to a queue item or pool task after an attempt.
type Verdict int

// The possible outcomes of an attempt.
const (
	Done        Verdict = iota // the command succeeded
	RetryLater                 // retry later without counting this attempt
	BadInput                   // give up without retrying, usually because the input is invalid
	Failed                     // retry until the attempt limit is reached
	LeaseLost                  // the worker may have lost its session, so the work passes to another worker
	Cancelled                  // the caller canceled the command
	WorkerFault                // this worker is unable to work; the attempt does not count
	Interrupted                // the signal that stops the worker also reached the command; the attempt does not count
)

// Exit codes with a special meaning: EX_DATAERR and EX_TEMPFAIL from sysexits.h.
const (
	CodeBadInput   = 65
	CodeRetryLater = 75
)

// Substitute exit codes for commands that timed out or could not start, following timeout(1) and the shell.
const (
	codeTimeout   = 124
	codeCannotRun = 126
	codeNotFound  = 127
)

// VerdictOf returns the verdict for a command's exit code.
func VerdictOf(code int) Verdict {
	switch code {
	case 0:
		return Done
	case CodeRetryLater:
		return RetryLater
	case CodeBadInput:
		return BadInput
	}
	return Failed
}
