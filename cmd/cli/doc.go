// Package cli is the framework shared by all zooctl commands. It handles global flags, ensemble selection,
// sessions, completion, child processes and error reporting.
//
// [App.Run] executes one command line. A command gets a session from [App.Do] or [App.Keep] and prints its
// result with [App.Print]. [App.Report] prints errors and maps them to exit codes using the table in package
// outcome.
//
// An [App] lasts for one invocation. State shared by the commands of a shell lives in [ShellState].
//
// This package is an implementation detail of zooctl and is not meant for other programs.
package cli
