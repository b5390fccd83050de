// Package shell (not for other programs) implements a command shell with a line editor, history and completion. The
// caller fills in a [Shell] with functions that run and complete commands, and then calls [Shell.Interactive],
// [Shell.Lines] or [Shell.Eval].
//
// Guarantees:
//
//   - The terminal has its original settings while a command runs, and after the shell exits for any reason.
//   - Ctrl-C stops the running command or clears the line, but does not exit the shell. On SIGTERM, SIGHUP or
//     loss of the terminal, Interactive returns so that its caller can clean up.
//   - Completion never delays typing: slow suggestions are shown when they arrive. Only a key that uses them,
//     such as Tab, waits. The edited line therefore depends on the keys and not on their timing.
//   - With non-interactive input, the shell stops at the first failing line.
//
// The package defines no commands, expands no environment variables or globs, and never exits the process.
package shell
