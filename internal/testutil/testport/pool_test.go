package testport

import "testing"

func TestPortOfAStoppedServerIsNotGivenAgain(t *testing.T) {
	given := make(map[string]bool)
	for range 2 * blockSize {
		l := Listen(t)
		addr := l.Addr().String()
		if err := l.Close(); err != nil || given[addr] {
			t.Fatalf("%s: given before: %v; close: %v", addr, given[addr], err)
		}
		given[addr] = true
	}
}
