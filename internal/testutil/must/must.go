// Package must shortens the setup steps of tests.
package must

import (
	"context"
	"errors"
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	_ "github.com/zooctl/zooctl/internal/testutil/testenv" // isolates the tests from the user's settings
)

// Get returns the result of a call, and fails the test if the call returned an error:
//
//	data := must.Get(os.ReadFile(name))(t)
func Get[T any](value T, err error) func(testing.TB) T {
	return func(t testing.TB) T {
		t.Helper()
		require.NoError(t, err)
		return value
	}
}

// Close closes a session. It tolerates a timeout, because a session waits only about a second for the server's reply.
func Close(t testing.TB, session io.Closer) {
	t.Helper()
	if err := session.Close(); !errors.Is(err, context.DeadlineExceeded) {
		require.NoError(t, err, "close the session")
	}
}
