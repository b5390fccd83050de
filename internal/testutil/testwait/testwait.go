// Package testwait defines how long tests wait, and polls for conditions.
package testwait

import (
	"testing"
	"time"
)

// Timeout limits the wait for something that a test expects to happen, including a connection. Only a failing test
// waits this long.
const Timeout = 3 * time.Minute

// SessionTimeout is for sessions that must not expire on a busy machine. It is the most that a server grants by
// default.
const SessionTimeout = 40 * time.Second

// Until polls ok until it returns true, and fails the test after [Timeout]. The condition completes the sentence
// "timed out waiting until …".
func Until(t testing.TB, condition string, ok func() bool) {
	t.Helper()
	for end := time.Now().Add(Timeout); !ok(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("timed out waiting until %s", condition)
		}
	}
}
