package clustertest

import "testing"

// Number is [EnvInt].
//
// Deprecated: use EnvInt.
func Number(t testing.TB, variable string, def int) int {
	t.Helper()
	return EnvInt(t, variable, def)
}
