// Package compat (not for other programs) tests zooctl's compatibility guarantees. 'make compat' checks that:
//
//   - the data that each release stored still opens;
//   - the Go names that the manual shows compile with their types;
//   - 'cluster control' gives each release's recorded replies;
//   - every recipe works when the current build shares it with the last release.
//
// The recordings are in testdata/released. The last release's executable is built from the git history.
package compat
