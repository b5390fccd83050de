package hold

import (
	"context"

	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
)

// Keep returns runner.ErrUnsupported.
func Keep(context.Context, *recipes.Held, func(file string) error, func(context.Context)) error {
	return runner.ErrUnsupported
}

// Read returns runner.ErrUnsupported.
func Read(string) (Holder, error) { return Holder{}, runner.ErrUnsupported }

// Check returns runner.ErrUnsupported.
func Check(string) error { return runner.ErrUnsupported }

// Release returns runner.ErrUnsupported.
func Release(context.Context, string) error { return runner.ErrUnsupported }

// Ended returns runner.ErrUnsupported.
func Ended(int) (<-chan struct{}, error) { return nil, runner.ErrUnsupported }

// Lives reports whether a process with the given PID may exist.
func Lives(pid int) bool { return pid > 0 }
