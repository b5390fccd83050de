//go:build unix && !linux

package recipes_test

import "testing"

// startInNamespaces returns false, because only Linux has network namespaces.
func startInNamespaces(*testing.T) (partitionableEnsemble, bool) {
	return partitionableEnsemble{}, false
}
