//go:build unix

package e2e_test

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/ops"
)

var cannotBeFenced = regexp.MustCompile(`^(acl (add|set|rm)|proxy) `)

// unfencedCleanup matches the writes that need no lock, because the command's own session holds the znode or
// the claim on it. A command must give these back even after it has lost the lock.
var unfencedCleanup = regexp.MustCompile(`^(` + strings.Join([]string{
	`(lock (run|hold)|semaphore run|elect run|pool shard) .*: delete .*(-lock-|-lease-|-latch-|__WRIT__|__lock__)\d{10}$`,
	`barrier run .*: delete .*/(ready|[0-9a-f-]{36})$`,
	`(group join|pool shard) .*: delete .*/me$`,
	`pool worker .*: delete .*/(leader/|(given|workers)/me\.\w+$)`,
	`queue work .*: delete `,
	// If printing a batch takes long, pop returns the remaining items. It may not delete them without the lock.
	`queue pop .*--all: (delete .*/taken/|setData .*/entries/)`,
}, "|") + `)`)

// A lock can be lost between any two requests, so each write of a fenced command must check the lock itself. The
// command's chroot stands in for the lock's znode.
func TestEveryWriteOfAFencedCommandChecksTheLock(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	fx := newFaultFixture(t)

	for _, line := range faultCases {
		if line.status != 0 && !line.service {
			continue
		}
		t.Run(strings.ReplaceAll(line.text, "/", ""), func(t *testing.T) {
			defer stopOrphans(t)

			line.wrapper = "export ZOOCTL_FENCED=true ZOOCTL_LOCK_NODE=/; " + cmp.Or(line.wrapper, `zooctl() { exec "$0" "$@"; }; %s`)
			isCleanup := func(write string) bool { return unfencedCleanup.MatchString(line.text + ": " + write) }
			p := faultproxy.New(t, fx.conn.Server(), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
				if r.N > 0 { // the requests of the setup script have negative numbers
					assert.Empty(t, slices.DeleteFunc(unfencedWrites(r), isCleanup), "writes that do not check the lock")
				}
				return faultproxy.Fate{}
			}})

			got, stderr := fx.run(t.Context(), t, p, line)
			if cannotBeFenced.MatchString(line.text) {
				line.status = exit.Usage
			}
			assert.Equal(t, line.status, got.status, "exit code: %s", stderr)
		})
	}
}

// unfencedWrites describes the writes in r, unless r first checks the chroot.
func unfencedWrites(r faultproxy.Request) (writes []string) {
	switch {
	case !changesZnodes(r.Op):
		return nil
	case r.Op != wire.OpMulti:
		return []string{fmt.Sprint(r.Op, " ", r.Path)}
	case len(r.Ops) > 0 && r.Ops[0].Op == wire.OpCheck && ops.Parent(r.Ops[0].Path) == "/":
		return nil
	}

	for _, op := range r.Ops {
		if op.Op != wire.OpCheck {
			writes = append(writes, fmt.Sprint(op.Op, " ", op.Path, op.Create.Path))
		}
	}
	return writes
}
