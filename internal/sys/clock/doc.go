// Package clock reads a monotonic clock that all processes of a Unix machine share. On Linux and macOS, it
// keeps running while the machine is suspended, as the session timeout on the servers does.
//
// On Linux, this package must not import unicode, strings, bytes, fmt or reflect, which would delay the early
// initialization of recipes/runner/internal/watchdog.
package clock
