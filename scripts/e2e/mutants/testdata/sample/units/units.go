// Package units is a dependency of package sample.
package units

// Dozen is compiled into the packages that use it.
const Dozen = 12

// Pairs is inlined into the packages that call it.
func Pairs(n int) int { return n * 2 }

// Scores is compiled only here.
//
//go:noinline
func Scores(n int) int { return n * 20 }
