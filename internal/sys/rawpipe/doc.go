// Package rawpipe creates blocking pipes that are not registered with Go's poller. It imports only package
// syscall, so that it does not delay the early initialization of recipes/runner/internal/watchdog.
package rawpipe
