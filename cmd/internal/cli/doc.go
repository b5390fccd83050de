// Package cli is the framework shared by all zooctl commands. It handles global flags, ensemble selection, sessions,
// completion, child processes and error reporting.
//
// [App.Run] executes one command line. An [App] lasts for one invocation, and gives the command these parts:
//
//   - [IO] prints the result with [IO.Print], prints messages and asks questions.
//   - [Sessions] resolves the ensemble. A command gets a session from [Sessions.Do] or [Sessions.Keep].
//   - [Mutations] applies the safeguards to writes, and records them for undo.
//   - [Processes] configures child processes.
//   - [Reporter] prints errors, and maps them to exit codes using the table in package outcome.
//
// Four methods print other messages to stderr:
//
//   - [IO.Notice] prints a message that --quiet hides.
//   - [IO.Warn] prints a message even with --quiet.
//   - [IO.ErrorNotice] and [IO.ErrorWarning] are their counterparts for a message that explains a failure or
//     concerns the command line. With -o json, if stderr is not a terminal, they hold the message back briefly, so
//     that it can become part of the JSON error object.
//
// State shared by the commands of a shell lives in [ShellState]. A [Completer] completes command lines.
package cli
