package zpath

import "github.com/zooctl/zooctl/internal/text/elide"

// Summarize lists the first few paths and counts the rest, as in "/a, /b, /c, /d, /e and 2 more".
func Summarize(paths []string) string { return elide.List(paths, 5) }
