package recipelayout

import (
	"encoding/json"
	"errors"
	"slices"
)

// These errors mark a failure that is caused by confusing a queue with a pool, so that a command can suggest its
// counterpart.
var (
	ErrIsPool  = errors.New("the path is a pool, not a queue")
	ErrIsQueue = errors.New("the path is a queue, not a pool")
)

// IsPool reports whether a znode with the given data and children is a pool. Unlike [Recognize], it accepts a pool
// that has lost some children, which the pool commands recreate.
//
// A pool that was made from an empty znode has no settings. It must then have most of its children, because
// applications and queues also use names such as "tasks", "workers" and "dead".
func IsPool(data []byte, children []string) bool {
	const maxMissingWithoutSettings = 2
	missing := len(MissingFromPool(children))
	if missing <= maxMissingWithoutSettings {
		return true
	}
	return missing < len(ParentZnodes(Pool)) && HasPoolSettings(data)
}

// HasPoolOnlyChild reports whether children include a fixed child of a pool that a queue never creates.
func HasPoolOnlyChild(children []string) bool {
	return slices.ContainsFunc(ParentZnodes(Pool), func(name string) bool {
		return slices.Contains(children, name) && !slices.Contains(ParentZnodes(Queue), name)
	})
}

// MissingFromPool returns the fixed children of a pool that are not among children.
func MissingFromPool(children []string) []string {
	return slices.DeleteFunc(ParentZnodes(Pool), func(name string) bool { return slices.Contains(children, name) })
}

// HasPoolSettings reports whether data is the value that a pool is created with.
func HasPoolSettings(data []byte) bool {
	var settings struct {
		Tries  int `json:"tries"`
		Output int `json:"output"`
	}
	return json.Unmarshal(data, &settings) == nil && settings.Tries > 0 && settings.Output > 0
}
