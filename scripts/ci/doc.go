// Package ci (not for other programs) tests the scripts that select and run zooctl's tests.
package ci
