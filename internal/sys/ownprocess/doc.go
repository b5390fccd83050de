// Package ownprocess does to this process what Go's runtime does not offer.
//
// It raises a signal with the effect that it has on a C program. Once Go has handled SIGTSTP it never stops for it
// again, and it answers SIGQUIT by listing its goroutines.
//
// It reserves threads, which count against the limit of processes. Go ends a program that cannot start one.
//
// The watchdog imports this package, so it must stay free of fmt.
package ownprocess
