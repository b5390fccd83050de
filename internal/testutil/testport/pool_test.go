package testport

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestClosedPortIsNotReusedWithinTest(t *testing.T) {
	given := make(map[string]bool)
	for range 2 * blockSize {
		l := Listen(t)
		addr := l.Addr().String()
		require.NoError(t, l.Close())
		require.False(t, given[addr], "Listen returned %s twice", addr)
		given[addr] = true
	}
}
