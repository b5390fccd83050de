//go:build unix

package recipes_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
)

// A client of another lock library may not recognize zooctl's lock znodes. If such a client requests the lock while
// zooctl runs a command under it, the user must get a warning.
func TestLockHolderWarnsWhenIncompatibleClientLibraryUsesSamePath(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	const kazoo, curator = "0123456789abcdef0123456789abcdef__lock__", "_c_5b7d64d4-4b5f-4a34-b2e6-3df5a2d0b1d6-lock-"
	for _, test := range []struct {
		path     string
		opts     recipes.LockOptions
		newcomer string
		warning  string
	}{
		{"/elect", recipes.LockOptions{Kind: recipes.Latch, Layout: recipes.Curator}, "/elect/" + kazoo, "omit --layout to make it wait"},
		{"/selector", recipes.LockOptions{Kind: recipes.Selector, Layout: recipes.Curator}, "/selector/" + kazoo, "omit --layout to make it wait"},
		{"/latch", recipes.LockOptions{Kind: recipes.Latch, Layout: recipes.Curator}, "/latch/" + curator, "omit --layout to make it wait"},
		{"/shared", recipes.LockOptions{Kind: recipes.Reader, Layout: recipes.Both}, "/shared/" + kazoo, "omit --layout, or use kazoo's WriteLock in the other client"},
		{"/permits", recipes.LockOptions{Kind: recipes.Permit}, "/permits/0123456789abcdef0123456789abcdef", "use a different path for each client library"},
		{"/seen/elect", recipes.LockOptions{Kind: recipes.Latch, Layout: recipes.Both}, "/seen/elect/" + kazoo, ""},
		{"/seen/latch", recipes.LockOptions{Kind: recipes.Latch}, "/seen/latch/" + curator, ""},
		{"/seen/selector", recipes.LockOptions{Kind: recipes.Selector}, "/seen/selector/" + kazoo, ""},
		{"/seen/shared", recipes.LockOptions{Kind: recipes.Reader}, "/seen/shared/" + kazoo, ""},
		{"/seen/lock", recipes.LockOptions{}, "/seen/lock/" + kazoo, ""},
	} {
		t.Run(test.path[1:], func(t *testing.T) {
			c, other := dial(t, s), dial(t, s)
			messages := make(chan string, 10)
			test.opts.OnMessage = func(line string) { messages <- line }
			acquire := recipes.Acquire
			if test.opts.Kind == recipes.Permit {
				acquire = func(ctx context.Context, c *ops.Conn, path string, opts recipes.LockOptions) (*recipes.Held, error) {
					return recipes.AcquirePermit(ctx, c, path, 1, opts)
				}
			}
			h := must.Get(acquire(t.Context(), c, test.path, test.opts))(t)

			ctx, end := context.WithTimeout(t.Context(), testwait.Timeout)
			defer end()
			begun, ended := make(chan struct{}), make(chan error, 1)
			go func() {
				_, err := h.Run(ctx, runner.Command{Argv: []string{"sleep", "1000"}, Notify: func(e runner.Event) {
					if e.Event == runner.EventAcquired {
						close(begun)
					}
				}})
				ended <- err
			}()
			<-begun

			create(t, other, test.newcomer, ops.CreateOptions{Ephemeral: true, Sequential: strings.HasSuffix(test.newcomer, "-") || strings.HasSuffix(test.newcomer, "_")})
			if test.warning != "" {
				select {
				case line := <-messages:
					assert.True(t, strings.HasPrefix(line, test.path+": "), "warning %q must start with the path %v", line, test.path)
					assert.True(t, strings.HasSuffix(line, test.warning), "warning %q must end with %q", line, test.warning)
				case <-time.After(testwait.Timeout):
					t.Error("timed out waiting for the warning")
				}
			}

			end()
			if err := <-ended; err != nil && !errors.Is(err, context.Canceled) {
				t.Errorf("Run returned %v, want nil or context.Canceled", err)
			}
			if len(messages) > 0 {
				t.Errorf("got the unexpected warning %q", <-messages)
			}
		})
	}
}
