// Package flagwords answers the questions about the words of a line that pflag leaves open.
package flagwords

import "github.com/zooctl/zooctl/cmd/internal/line/token"

// IsNumber reports whether a word is an integer, and so no flag.
func IsNumber(word string) bool { return token.IsNumber(word) }
