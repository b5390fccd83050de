// Package selfsignal gives this program a signal with the effect that it has on a C program. Once Go
// has handled SIGTSTP it never stops for it again, and it answers SIGQUIT by listing its goroutines.
package selfsignal
