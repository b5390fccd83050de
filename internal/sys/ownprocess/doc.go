// Package ownprocess provides control over the current process that the Go runtime lacks.
//
// [Raise] delivers a signal with its default action, as in a C program. Go differs: after handling SIGTSTP
// once, it never stops for that signal again, and on SIGQUIT it dumps its goroutines.
//
// [ReserveThreads] starts threads in advance. Threads count against the process limit, and a Go program
// crashes if it cannot start one.
//
// [RawPipe] creates a pipe that is not registered with Go's poller.
//
// This package must not import fmt, which would delay the early initialization of
// recipes/runner/internal/watchdog.
package ownprocess
