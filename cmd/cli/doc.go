// Package cli is what all commands share: the App that a line runs with, global flags, the choice of
// the ensemble, sessions, completion, commands that run others, failures and their exit codes.
//
// One table, in exit_codes.go, maps every failure to an exit code. Settings last for one command line; state
// that the lines of a shell share is in ShellState only.
package cli
