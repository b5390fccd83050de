package zpath

import (
	"path"
	"slices"
)

// Outermost returns paths sorted, without duplicates and without descendants of other paths in the list.
func Outermost(paths []string) []string {
	given := make(map[string]bool, len(paths))
	for _, p := range paths {
		given[p] = true
	}

	hasGivenAncestor := func(p string) bool {
		for len(p) > 1 {
			p = path.Dir(p)
			if given[p] {
				return true
			}
		}
		return false
	}

	return slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(paths))), hasGivenAncestor)
}
