package peers_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/go-zookeeper/zk"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/recipes"
)

// locksPage has the tables that locksOfOtherLibraries measures, between these marks.
const (
	locksPage  = "../../../docs/reference/znode-layouts.md"
	tableBegin = "<!-- exclusion -->\n"
	tableEnd   = "<!-- end -->"
)

// contender is a kind of lock, or of candidate, of one library.
type contender struct {
	name    string
	reader  bool
	acquire func(t *testing.T, path string) bool // without waiting
	release func(t *testing.T, path string)
}

// locksOfOtherLibraries shares locks, permits and leadership with programs on kazoo and
// Curator. Which of them exclude each other is the same on both engines, and in the
// documentation: -update rewrites it.
func locksOfOtherLibraries(t *testing.T, engines []ensemble, classes string) {
	python, err := filepath.Abs("../../../.cache/venv/bin/python")
	if err != nil {
		t.Fatal(err)
	}
	var measured []string
	for _, e := range engines {
		t.Run(e.engine, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(context.Background(), 2*patience)
			t.Cleanup(cancel) // after the programs have ended
			kazoo := &partner{"kazoo", join(t, exec.CommandContext(ctx, python, "-B", "kazoo/partner.py", e.servers))}
			curator := &partner{"curator", join(t, exec.CommandContext(ctx, e.java[0], "-XX:TieredStopAtLevel=1", "-cp", classes, "Partner", e.servers))}
			c := clustertest.Dial(t, e.servers)
			t.Run("a waiter waits for a downgraded write lock", func(t *testing.T) { downgrade(t, e, c, curator) })
			t.Run("a semaphore is refused beside kazoo's", func(t *testing.T) { kazooSemaphore(t, c, kazoo) })
			t.Run("exclusion", func(t *testing.T) { measured = append(measured, exclusions(t, e, c, kazoo, curator)) })
		})
	}
	if t.Failed() {
		return
	}
	if measured[0] != measured[1] {
		t.Fatalf("Apache ZooKeeper:\n%s\nembedded:\n%s", measured[0], measured[1])
	}
	inDocs(t, measured[0])
}

// inDocs fails if the documentation has other tables, or writes these with -update.
func inDocs(t *testing.T, tables string) {
	t.Helper()
	text, err := os.ReadFile(locksPage)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, ok := strings.Cut(string(text), tableBegin)
	old, after, end := strings.Cut(rest, tableEnd)
	switch {
	case !ok || !end:
		t.Fatalf("%s has no %q with %q behind it", locksPage, tableBegin, tableEnd)
	case old == tables:
	case !*update:
		t.Fatalf("%s is stale: run this test with -update. Measured:\n%s", locksPage, tables)
	default:
		if err := os.WriteFile(locksPage, []byte(before+tableBegin+tables+tableEnd+after), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// exclusions has a client of each kind hold a lock, and one of each other kind ask for it.
func exclusions(t *testing.T, e ensemble, c *ops.Conn, kazoo, curator *partner) string {
	locks := []contender{
		ours(c, "`lock run`", recipes.LockOptions{}),
		ours(c, "`lock run --shared`", recipes.LockOptions{Kind: recipes.Reader}),
		ours(c, "`lock run --shared --layout kazoo`", recipes.LockOptions{Kind: recipes.Reader, Layout: recipes.Kazoo}),
		curator.lock("Curator's InterProcessMutex", "mutex"),
		curator.lock("Curator's readLock", "readLock"),
		curator.lock("Curator's writeLock", "writeLock"),
		kazoo.lock("kazoo's Lock", "Lock"),
		kazoo.lock("kazoo's ReadLock", "ReadLock"),
		kazoo.lock("kazoo's WriteLock", "WriteLock"),
		goLock(e),
	}
	elections := []contender{
		ours(c, "`elect run`", recipes.LockOptions{Kind: recipes.Latch}),
		ours(c, "`elect run --selector`", recipes.LockOptions{Kind: recipes.Selector}),
		ours(c, "`elect run --layout both`", recipes.LockOptions{Kind: recipes.Latch, Layout: recipes.Both}),
		curator.latch(e),
		curator.lock("Curator's LeaderSelector", "mutex"), // which it has inside
		kazoo.lock("kazoo's Election", "Election"),
	}
	var tables strings.Builder
	tables.WriteString("\n| lock holder | shares the lock with | does **not** block |\n|---|---|---|\n")
	for _, r := range exclusion(t, c, "/locks", locks) {
		fmt.Fprintf(&tables, "| %s | %s | %s |\n", r.holder, list(r.readers), list(r.overlooked))
	}
	tables.WriteString("\n| leader | does **not** block |\n|---|---|\n")
	for _, r := range exclusion(t, c, "/elections", elections) {
		fmt.Fprintf(&tables, "| %s | %s |\n", r.holder, list(r.overlooked))
	}
	return tables.String() + "\n"
}

// together says which contenders hold a lock at the same time as its holder.
type together struct {
	holder              string
	readers, overlooked []string
}

func exclusion(t *testing.T, c *ops.Conn, root string, all []contender) (rows []together) {
	t.Helper()
	for i, holder := range all {
		row := together{holder: holder.name}
		for j, next := range all {
			if i == j {
				continue
			}
			path := fmt.Sprintf("%s/%d/%d", root, i, j)
			if _, err := c.Create(t.Context(), path, nil, ops.CreateOptions{Parents: true}); err != nil {
				t.Fatal(err)
			}
			if !holder.acquire(t, path) {
				t.Fatalf("%s does not get a free lock", holder.name)
			}
			if next.acquire(t, path) {
				if holder.reader && next.reader {
					row.readers = append(row.readers, next.name)
				} else {
					row.overlooked = append(row.overlooked, next.name)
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

// ours is what a command of zooctl does.
func ours(c *ops.Conn, name string, opts recipes.LockOptions) contender {
	opts.Try = true
	var held *recipes.Held
	return contender{name: name, reader: opts.Kind == recipes.Reader,
		acquire: func(t *testing.T, path string) bool {
			t.Helper()
			h, err := recipes.Acquire(t.Context(), c, path, opts)
			if err != nil && !errors.Is(err, recipes.ErrBusy) {
				t.Fatal(err)
			}
			held = h
			return err == nil
		},
		release: func(t *testing.T, _ string) {
			t.Helper()
			if err := held.Release(t.Context()); err != nil {
				t.Fatal(err)
			}
		},
	}
}

// lock is a lock of a partner's library.
func (p *partner) lock(name, kind string) contender {
	return contender{name: name, reader: strings.HasPrefix(strings.ToLower(kind), "read"),
		acquire: func(t *testing.T, path string) bool {
			t.Helper()
			p.ask(t, "acquire "+path+" "+kind)
			return p.saysOf(t, "True", "False") == "True"
		},
		release: func(t *testing.T, path string) {
			t.Helper()
			p.answers(t, "release "+path+" "+kind, "released")
		},
	}
}

// latch is Curator's LeaderLatch. It either leads after a while, or watches another candidate.
func (p *partner) latch(e ensemble) contender {
	resign := func(t *testing.T, path string) {
		t.Helper()
		p.answers(t, "resign "+path, "resigned")
	}
	return contender{name: "Curator's LeaderLatch", release: resign,
		acquire: func(t *testing.T, path string) (leads bool) {
			t.Helper()
			p.answers(t, "stand "+path, "stands")
			clustertest.Until(t, "the candidate leads or waits", func() bool {
				p.ask(t, "leads "+path)
				leads = p.saysOf(t, "True", "False") == "True"
				return leads || watches(t, e.servers, path+"/")
			})
			if !leads {
				resign(t, path)
			}
			return leads
		},
	}
}

// goLock is the Lock of go-zookeeper. It either holds the lock after a while, or watches another
// client. Only the end of its session ends its wait.
func goLock(e ensemble) contender {
	var session *zk.Conn
	return contender{name: "go-zookeeper's Lock",
		acquire: func(t *testing.T, path string) (held bool) {
			t.Helper()
			var err error
			if session, _, err = zk.Connect(strings.Split(e.servers, ","), patience, zk.WithLogInfo(false)); err != nil {
				t.Fatal(err)
			}
			locked := make(chan error, 1)
			go func() { locked <- zk.NewLock(session, path, zk.WorldACL(zk.PermAll)).Lock() }() // ends with the session
			clustertest.Until(t, "the client holds the lock or waits", func() bool {
				select {
				case err := <-locked:
					if err != nil {
						t.Fatal(err)
					}
					held = true
				default:
				}
				return held || watches(t, e.servers, path+"/")
			})
			if !held {
				session.Close()
			}
			return held
		},
		release: func(*testing.T, string) { session.Close() },
	}
}

// saysOf returns what the program says, which is one of some answers.
func (c *company) saysOf(t *testing.T, answers ...string) string {
	t.Helper()
	line, err := c.out.ReadString('\n')
	line = strings.TrimSuffix(line, "\n")
	if err != nil || !slices.Contains(answers, line) {
		t.Fatalf("it says %q, %v; want one of %q", line, err, answers)
	}
	return line
}

// watches reports whether a client watches a path with that prefix.
func watches(t *testing.T, servers, prefix string) bool {
	t.Helper()
	for addr := range strings.SplitSeq(servers, ",") {
		text, err := wiretest.Word(addr, "wchp")
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains("\n"+text, "\n"+prefix) {
			return true
		}
	}
	return false
}

// downgrade: a Curator writer that becomes a reader creates a znode ahead of all waiters. Only readers get the
// lock until it has released that one too.
func downgrade(t *testing.T, e ensemble, c *ops.Conn, curator *partner) {
	curator.answers(t, "write /downgraded", "writes")
	held := make(chan error, 1)
	var h *recipes.Held
	go func() {
		var err error
		h, err = recipes.Acquire(t.Context(), c, "/downgraded", recipes.LockOptions{})
		held <- err
	}()
	clustertest.Until(t, "it waits for the writer", func() bool { return watches(t, e.servers, "/downgraded/") })
	curator.answers(t, "read /downgraded", "reads")
	clustertest.Until(t, "it waits for the reader", func() bool {
		select {
		case err := <-held:
			t.Fatalf("the lock is held while Curator reads: %v", err)
		default:
		}
		queue, err := recipes.Contenders(t.Context(), c, "/downgraded")
		return err == nil && len(queue) == 2 && queue[0].Shared && watches(t, e.servers, queue[0].Node)
	})
	curator.answers(t, "release /downgraded read", "released")
	if err := <-held; err != nil {
		t.Fatal(err)
	}
	if err := h.Release(t.Context()); err != nil {
		t.Error(err)
	}
}

// kazooSemaphore: kazoo's Semaphore and ours cannot share a path. While kazoo's is in use, ours
// is refused and takes nothing from it.
func kazooSemaphore(t *testing.T, c *ops.Conn, kazoo *partner) {
	kazoo.answers(t, "acquire /semaphore Semaphore", "True")
	_, err := recipes.AcquirePermit(t.Context(), c, "/semaphore", 2, recipes.LockOptions{})
	if !errors.Is(err, recipes.ErrBadLock) || !strings.Contains(err.Error(), "use a different path for each") {
		t.Errorf("%v", err)
	}
	kazoo.answers(t, "acquire /semaphore Semaphore", "True")
	kazoo.answers(t, "acquire /semaphore Semaphore", "False")
	kazoo.answers(t, "release /semaphore Semaphore", "released")
	kazoo.answers(t, "release /semaphore Semaphore", "released")
}
