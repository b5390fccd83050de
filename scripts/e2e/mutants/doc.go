// Package mutants checks that the test suite notices broken promises (mutation testing). 'make mutants' applies each
// mistake in testdata/*.yaml, and expects the named test to fail.
//
// This package is an implementation detail of zooctl and is not meant for other programs.
package mutants
