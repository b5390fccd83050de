package job

// Verdict says what happens to the work after a try.
type Verdict int

// The verdicts.
const (
	Done        Verdict = iota // the work is finished
	Later                      // it is tried again, and this try does not count
	Bad                        // it is given up at once
	Failed                     // it is tried again until its tries are used up
	LeaseLost                  // other workers get it
	Cancelled                  // the caller has ended the command
	WorkerFault                // this worker can do no work, and this try does not count
)

// The exit codes of a command that are neither success nor an ordinary failure.
const (
	CodeBad   = 65
	CodeLater = 75
)

// The codes of tries without an exit code of the command, as timeout(1) and shells have them.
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
