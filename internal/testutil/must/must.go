// Package must shortens the setup steps of tests.
package must

import (
	"testing"

	"github.com/stretchr/testify/require"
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
