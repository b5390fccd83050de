package peers_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/go-zookeeper/zk"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

// locksPage is the manual page whose tables show which lock implementations exclude each other. The markers tableBegin
// and tableEnd enclose those tables.
const (
	locksPage  = "../../../docs/reference/znode-layouts.md"
	tableBegin = "<!-- exclusion -->\n"
	tableEnd   = "<!-- end -->"
)

// contender is one library's implementation of a lock or an election.
type contender struct {
	name    string
	reader  bool
	acquire func(t *testing.T, path string) bool // tries to acquire the lock without blocking
	release func(t *testing.T, path string)
}

// checkLockCompatibility measures which locks and elections of zooctl, kazoo, Curator and go-zookeeper exclude each
// other. The result must be the same on both server implementations, and must match the manual.
func checkLockCompatibility(t *testing.T, engines []ensemble, classes string) {
	python, err := filepath.Abs("../../../.cache/venv/bin/python")
	require.NoError(t, err)

	var measured []string
	for _, e := range engines {
		t.Run(e.engine, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(context.Background(), 2*patience)
			t.Cleanup(cancel) // runs after the cleanups that wait for the clients to exit
			kazoo := &partner{"kazoo", startRemoteClient(t, exec.CommandContext(ctx, python, "-B", "kazoo/partner.py", e.servers))}
			curator := &partner{"curator", startRemoteClient(t, exec.CommandContext(ctx, e.java[0], "-XX:TieredStopAtLevel=1", "-cp", classes, "Partner", e.servers))}
			c := testzk.Dial(t, e.servers)

			t.Run("a waiter waits for a downgraded write lock", func(t *testing.T) { checkDowngrade(t, e, c, curator) })
			t.Run("the path of a kazoo semaphore is rejected", func(t *testing.T) { checkKazooSemaphore(t, c, kazoo) })
			t.Run("exclusion", func(t *testing.T) { measured = append(measured, exclusionTables(t, e, c, kazoo, curator)) })
		})
	}

	if t.Failed() {
		return
	}
	require.Equal(t, measured[0], measured[1], "lock compatibility on Apache ZooKeeper (expected) and on the embedded servers (actual)")
	checkDocumentedTables(t, measured[0])
}

// checkDocumentedTables compares the given lock compatibility tables with those in the manual. With -update, it
// rewrites the manual instead.
func checkDocumentedTables(t *testing.T, tables string) {
	t.Helper()
	text, err := os.ReadFile(locksPage)
	require.NoError(t, err)

	before, rest, ok := strings.Cut(string(text), tableBegin)
	old, after, end := strings.Cut(rest, tableEnd)
	switch {
	case !ok || !end:
		t.Fatalf("%s has no %q followed by %q", locksPage, tableBegin, tableEnd)
	case old == tables:
	case !*update:
		t.Fatalf("%s is stale: run this test with -update. Measured:\n%s", locksPage, tables)
	default:
		require.NoError(t, os.WriteFile(locksPage, []byte(before+tableBegin+tables+tableEnd+after), 0o644))
	}
}

// exclusionTables tests every pair of lock implementations, and returns the results as Markdown tables.
func exclusionTables(t *testing.T, e ensemble, c *ops.Conn, kazoo, curator *partner) string {
	locks := []contender{
		zooctlLock(c, "`lock run`", recipes.LockOptions{}),
		zooctlLock(c, "`lock run --shared`", recipes.LockOptions{Kind: recipes.Reader}),
		zooctlLock(c, "`lock run --shared --layout kazoo`", recipes.LockOptions{Kind: recipes.Reader, Layout: recipes.Kazoo}),
		curator.lock("Curator's InterProcessMutex", "mutex"),
		curator.lock("Curator's readLock", "readLock"),
		curator.lock("Curator's writeLock", "writeLock"),
		kazoo.lock("kazoo's Lock", "Lock"),
		kazoo.lock("kazoo's ReadLock", "ReadLock"),
		kazoo.lock("kazoo's WriteLock", "WriteLock"),
		goLock(e),
	}

	elections := []contender{
		zooctlLock(c, "`elect run`", recipes.LockOptions{Kind: recipes.Latch}),
		zooctlLock(c, "`elect run --selector`", recipes.LockOptions{Kind: recipes.Selector}),
		zooctlLock(c, "`elect run --layout both`", recipes.LockOptions{Kind: recipes.Latch, Layout: recipes.Both}),
		zooctlLock(c, "`elect run --layout curator`", recipes.LockOptions{Kind: recipes.Latch, Layout: recipes.Curator}),
		zooctlLock(c, "`elect run --layout curator --selector`", recipes.LockOptions{Kind: recipes.Selector, Layout: recipes.Curator}),
		curator.latch(e),
		curator.lock("Curator's LeaderSelector", "mutex"), // LeaderSelector uses InterProcessMutex internally
		kazoo.lock("kazoo's Election", "Election"),
	}

	var tables strings.Builder
	tables.WriteString("\n| lock holder | shares the lock with | does **not** block |\n|---|---|---|\n")
	for _, r := range measureExclusion(t, c, "/locks", locks) {
		fmt.Fprintf(&tables, "| %s | %s | %s |\n", r.holder, list(r.readers), list(r.notBlocked))
	}

	tables.WriteString("\n| leader | does **not** block |\n|---|---|\n")
	for _, r := range measureExclusion(t, c, "/elections", elections) {
		fmt.Fprintf(&tables, "| %s | %s |\n", r.holder, list(r.notBlocked))
	}
	return tables.String() + "\n"
}

// exclusionRow is a row of the lock compatibility table. The "holder" field names the implementation that acquired the
// lock first. The other fields list the implementations that could acquire the lock at the same time.
type exclusionRow struct {
	holder              string
	readers, notBlocked []string
}

func measureExclusion(t *testing.T, c *ops.Conn, root string, all []contender) (rows []exclusionRow) {
	t.Helper()
	for i, holder := range all {
		row := exclusionRow{holder: holder.name}
		for j, next := range all {
			if i == j {
				continue
			}

			path := fmt.Sprintf("%s/%d/%d", root, i, j)
			must.Get(c.Create(t.Context(), path, nil, ops.CreateOptions{Parents: true}))(t)
			if !holder.acquire(t, path) {
				t.Fatalf("%s failed to acquire a free lock", holder.name)
			}

			if next.acquire(t, path) {
				if holder.reader && next.reader {
					row.readers = append(row.readers, next.name)
				} else {
					row.notBlocked = append(row.notBlocked, next.name)
				}
				next.release(t, path)
			}
			holder.release(t, path)
		}
		rows = append(rows, row)
	}
	return rows
}

func list(names []string) string {
	if len(names) == 0 {
		return "–"
	}
	return strings.Join(names, ", ")
}

// zooctlLock adapts zooctl's lock, with the given options, for the lock compatibility test.
func zooctlLock(c *ops.Conn, name string, opts recipes.LockOptions) contender {
	opts.Try = true
	var held *recipes.Held
	return contender{name: name, reader: opts.Kind == recipes.Reader,
		acquire: func(t *testing.T, path string) bool {
			t.Helper()
			h, err := recipes.Acquire(t.Context(), c, path, opts)
			if !errors.Is(err, recipes.ErrBusy) {
				require.NoError(t, err)
			}
			held = h
			return err == nil
		},
		release: func(t *testing.T, _ string) {
			t.Helper()
			require.NoError(t, held.Release(t.Context()))
		},
	}
}

// lock adapts a kazoo or Curator lock of the given kind for the lock compatibility test.
func (p *partner) lock(name, kind string) contender {
	return contender{name: name, reader: strings.HasPrefix(strings.ToLower(kind), "read"),
		acquire: func(t *testing.T, path string) bool {
			t.Helper()
			p.send(t, "acquire "+path+" "+kind)
			return p.expectOneOf(t, "True", "False") == "True"
		},
		release: func(t *testing.T, path string) {
			t.Helper()
			p.call(t, "release "+path+" "+kind, "released")
		},
	}
}

// latch adapts Curator's LeaderLatch for the lock compatibility test. The latch is considered blocked once it watches
// another candidate's znode.
func (p *partner) latch(e ensemble) contender {
	resign := func(t *testing.T, path string) {
		t.Helper()
		p.call(t, "resign "+path, "resigned")
	}
	return contender{name: "Curator's LeaderLatch", release: resign,
		acquire: func(t *testing.T, path string) (leads bool) {
			t.Helper()
			p.call(t, "stand "+path, "stands")
			testwait.Until(t, "the candidate leads or waits", func() bool {
				p.send(t, "leads "+path)
				leads = p.expectOneOf(t, "True", "False") == "True"
				return leads || hasWatch(t, e.servers, path+"/")
			})
			if !leads {
				resign(t, path)
			}
			return leads
		},
	}
}

// goLock adapts go-zookeeper's Lock for the lock compatibility test. Lock has no non-blocking mode, so an attempt is
// considered blocked once it sets a watch. Closing the session then cancels the attempt.
func goLock(e ensemble) contender {
	var session *zk.Conn
	return contender{name: "go-zookeeper's Lock",
		acquire: func(t *testing.T, path string) (held bool) {
			t.Helper()
			var err error
			session, _, err = zk.Connect(strings.Split(e.servers, ","), patience, zk.WithLogInfo(false))
			require.NoError(t, err)

			locked := make(chan error, 1)
			go func() { locked <- zk.NewLock(session, path, zk.WorldACL(zk.PermAll)).Lock() }() // closing the session unblocks Lock
			testwait.Until(t, "the client holds the lock or waits", func() bool {
				select {
				case err := <-locked:
					require.NoError(t, err)
					held = true
				default:
				}
				return held || hasWatch(t, e.servers, path+"/")
			})

			if !held {
				session.Close()
			}
			return held
		},
		release: func(*testing.T, string) { session.Close() },
	}
}

// expectOneOf reads a reply, checks that it is one of answers, and returns it.
func (c *remoteClient) expectOneOf(t *testing.T, answers ...string) string {
	t.Helper()
	line, err := c.out.ReadString('\n')
	line = strings.TrimSuffix(line, "\n")
	require.NoError(t, err, "read the client's reply; got %q, want one of %q", line, answers)
	require.Contains(t, answers, line, "the client's reply")
	return line
}

// hasWatch reports whether any client watches a path that starts with the given prefix.
func hasWatch(t *testing.T, servers, prefix string) bool {
	t.Helper()
	for addr := range strings.SplitSeq(servers, ",") {
		text, err := wiretest.Word(addr, "wchp")
		require.NoError(t, err)
		if strings.Contains("\n"+text, "\n"+prefix) {
			return true
		}
	}
	return false
}

// checkDowngrade checks that zooctl keeps waiting when Curator downgrades a write lock to a read lock. The downgrade
// creates a new znode ahead of all waiters.
func checkDowngrade(t *testing.T, e ensemble, c *ops.Conn, curator *partner) {
	curator.call(t, "write /downgraded", "writes")

	held := make(chan error, 1)
	var h *recipes.Held
	go func() {
		var err error
		h, err = recipes.Acquire(t.Context(), c, "/downgraded", recipes.LockOptions{})
		held <- err
	}()
	testwait.Until(t, "zooctl waits for the writer", func() bool { return hasWatch(t, e.servers, "/downgraded/") })

	curator.call(t, "read /downgraded", "reads")
	testwait.Until(t, "zooctl waits for the reader", func() bool {
		select {
		case err := <-held:
			t.Fatalf("the lock is held while Curator reads: %v", err)
		default:
		}
		queue, err := recipes.Contenders(t.Context(), c, "/downgraded")
		return err == nil && len(queue) == 2 && queue[0].Shared && hasWatch(t, e.servers, queue[0].Node)
	})

	curator.call(t, "release /downgraded read", "released")
	require.NoError(t, <-held)
	assert.NoError(t, h.Release(t.Context()))
}

// checkKazooSemaphore checks that zooctl rejects a path that kazoo's incompatible Semaphore is using, and takes none
// of its permits.
func checkKazooSemaphore(t *testing.T, c *ops.Conn, kazoo *partner) {
	kazoo.call(t, "acquire /semaphore Semaphore", "True")
	_, err := recipes.AcquirePermit(t.Context(), c, "/semaphore", 2, recipes.LockOptions{})
	assert.ErrorIs(t, err, recipes.ErrBadLock, "AcquirePermit")
	assert.ErrorContains(t, err, "use a different path for each", "AcquirePermit")

	kazoo.call(t, "acquire /semaphore Semaphore", "True")
	kazoo.call(t, "acquire /semaphore Semaphore", "False")
	kazoo.call(t, "release /semaphore Semaphore", "released")
	kazoo.call(t, "release /semaphore Semaphore", "released")
}
