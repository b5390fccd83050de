//go:build !race

package scripttest

import "testing"

// selectScripts returns all scripts. Only builds with the race detector run a subset; see race.go.
func selectScripts(_ *testing.T, scripts []string) []string { return scripts }
