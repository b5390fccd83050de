// Package lazyregexp compiles regular expressions on first use. Compiling them during package initialization
// would slow the start of every command.
package lazyregexp

import (
	"regexp"
	"sync"
)

// New returns a function that compiles pattern once and returns it. The function panics if pattern is
// invalid.
func New(pattern string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(pattern) })
}
