// Package rawpipe creates blocking pipes that Go does not poll. The watchdog uses it, so it imports only
// package syscall.
package rawpipe
