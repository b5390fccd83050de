# These mistakes make a command or recipe act on the wrong znodes, or miss some of the right ones.

# Queues, pools and other recipes

- promise: A pool is not reported as an empty queue.
  file: recipes/queue/pool_path.go
  old: if recipelayout.IsPool(data, names) ||
  new: if recipelayout.IsPool(data, nil) ||
  package: ./cmd/internal/work
  test: TestScript/cli/queue_or_pool

- promise: Queue commands accept a pool that is also a queue.
  file: recipes/queue/pool_path.go
  old: slices.Contains(names, recipelayout.QueueEntries)
  new: slices.Contains(names, q.entriesDir)
  package: ./cmd/internal/work
  test: TestScript/cli/queue_or_pool

- promise: A client that may not list a queue's path skips the check for a pool.
  file: recipes/queue/pool_path.go
  old: ' || errors.Is(err, ops.ErrNoAuth)'
  new: ''
  package: ./cmd/internal/work
  test: TestScript/cli/queue_or_pool

- promise: A double barrier does not count persistent children.
  file: recipes/barrier/double.go
  old: f.Stat.EphemeralOwner != 0 || isUnreadable
  new: f.Err == nil || isUnreadable
  package: ./cmd/internal/coord
  test: TestScript/cli/barrier_run_other_children

- promise: Duplicate members do not change the owners of a shard's keys.
  file: recipes/shard/divide.go
  old: members = slices.Compact(slices.Sorted(slices.Values(members)))
  new: members = slices.Sorted(slices.Values(members))
  package: ./recipes/shard
  test: TestDuplicateMemberGetsNoLargerShare

# Patterns and subtrees

- promise: The shell's current znode is never a pattern.
  file: cmd/internal/cli/shell_paths.go
  old: pattern.Anchor(s.Path(arg), s.Dir)
  new: pattern.Anchor(s.Path(arg), "/")
  package: ./cmd/internal/repl
  test: TestScript/cli/literal_current_znode

- promise: A pattern's component also matches its own text.
  file: internal/zk/pattern/name.go
  old: return name == n.text ||
  new: return (n.re == nil && name == n.text) ||
  package: ./internal/zk/pattern
  test: TestSubtreePatternMatchesZnodeAndItsDescendants

- promise: The cd command does not choose among several matches.
  file: cmd/internal/repl/cd.go
  old: 'case 1:'
  new: 'default:'
  package: ./cmd/internal/repl
  test: TestScript/cli/cd

- promise: A recursive setAcl fails after an unconfirmed write in any batch.
  file: cmd/internal/zkcli/subtree_acl.go
  old: allAnswered = allAnswered && answered
  new: allAnswered = answered
  package: ./cmd/internal/zkcli
  test: TestScript/cli/set_acl_unconfirmed

- promise: A recursive setAcl protects the remaining znodes before it fails.
  file: cmd/internal/zkcli/subtree_acl.go
  old: cmp.Or(interrupted, c.conn.Err())
  new: errReported
  package: ./cmd/internal/zkcli
  test: TestScript/cli/set_acl_unconfirmed

- promise: A double barrier keeps an application's ready znode beside other children.
  file: recipes/barrier/double.go
  old: return hasForeignValue || stat.EphemeralOwner != 0
  new: return hasForeignValue
  package: ./recipes/barrier
  test: TestDoubleBarrierKeepsApplicationsReadyBesideOtherChildren

- promise: The browser does not take the name of a vanished znode for a pattern.
  file: cmd/internal/browse/changes.go
  old: p.runIn(path, "rm", "-r", path)
  new: p.run("rm", "-r", path)
  package: ./cmd/internal/browse
  test: TestBrowseDoesNotTakeAVanishedNameForAPattern
