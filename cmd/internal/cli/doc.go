// Package cli is the framework shared by all zooctl commands. It handles global flags, ensemble selection, sessions,
// completion, child processes and error reporting.
//
// [App.Run] executes one command line. A command gets a session from [App.Do] or [App.Keep] and prints its
// result with [App.Print]. [App.Report] prints errors and maps them to exit codes using the table in package
// outcome.
//
// Four methods print other messages to stderr:
//
//   - [App.Notice] prints a message that --quiet hides.
//   - [App.Warn] prints a message even with --quiet.
//   - [App.ErrorNotice] and [App.ErrorWarning] are their counterparts for a message that explains a failure or
//     concerns the command line. With -o json, if stderr is not a terminal, they hold the message back briefly, so
//     that it can become part of the JSON error object.
//
// An [App] lasts for one invocation. State shared by the commands of a shell lives in [ShellState].
package cli
