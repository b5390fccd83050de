// Package mutants (not for other programs) checks that the test suite notices broken promises (mutation testing).
// 'make mutants' applies each mistake in testdata/*.yaml, and expects the named test to fail.
package mutants
