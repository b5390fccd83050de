// Package ci tests the scripts that select and run zooctl's tests.
package ci
