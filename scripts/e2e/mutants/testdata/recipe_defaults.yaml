- promise: A batch with a new dead letter fails.
  file: recipes/queue/new_letters.go
  old: 'letter.Czxid > zxid'
  new: 'letter.Czxid < 0'
  package: ./recipes/queue
  test: TestUntilEmptyFailsOnlyForNewDeadLetter

- promise: A batch remembers a dead letter after a session loss.
  file: recipes/queue/new_letters.go
  old: 'b.began.CompareAndSwap(0, zxid)'
  new: 'b.began.Store(zxid)'
  package: ./recipes/queue
  test: TestUntilEmptyRemembersDeadLetterAfterSessionLoss

- promise: An old dead letter does not fail a batch.
  file: recipes/queue/new_letters.go
  old: 'letter.Czxid > zxid'
  new: 'letter.Czxid > 0'
  package: ./cmd/internal/work
  test: TestScript/cli/queue_batch_result

- promise: Truncated text is no success.
  file: cmd/internal/work/pool_wait.go
  old: 'bool { return r.Cut > 0 }'
  new: 'bool { return r.Cut < 0 }'
  package: ./cmd/internal/work
  test: TestScript/cli/pool_wait_cut

- promise: A leader is visible to every library.
  file: recipes/kind.go
  old: 'k == Latch && l == Curator'
  new: 'k == Latch && !kazoo'
  package: ./recipes/internal/simtest
  test: TestElectionHasOneLeaderAndCurrentReportsIt

- promise: A lock's parents outlast it.
  file: cmd/internal/coord/internal/holding/request.go
  old: 'opts.KeepParents = true'
  new: 'opts.KeepParents = false'
  package: ./cmd/internal/coord
  test: TestScript/cli/lock_parents

- promise: An ACL on a lock in use outlasts the lock.
  file: cmd/internal/data/mutation/acl_container.go
  old: 'return recipelayout.HasOwnClient(names) &&'
  new: 'return false &&'
  package: ./cmd/internal/coord
  test: TestScript/cli/lock_parents

- promise: A counter on an idle lock's path keeps its value.
  file: recipes/internal/container/container.go
  old: 'if stat.Cversion == 0 || path'
  new: 'if stat.NumChildren == 0 || path'
  package: ./cmd/internal/coord
  test: TestScript/cli/lock_parents

- promise: A push does not make a pool a queue.
  file: recipes/queue/queue.go
  old: 'q.rejectPoolInAnyLayout(ctx); err != nil'
  new: 'q.rejectPoolInAnyLayout(ctx); false'
  package: ./cmd/internal/work
  test: TestScript/cli/queue_or_pool

- promise: A submission does not make a queue a pool.
  file: recipes/pool/queue_path.go
  old: 'return !isPool &&'
  new: 'return false && !isPool &&'
  package: ./cmd/internal/work
  test: TestScript/cli/queue_or_pool

- promise: A fault rule that never fired fails the run.
  file: cmd/internal/cluster/proxy_faults.go
  old: 'hasCommand && !isNested'
  new: 'hasCommand && isNested'
  package: ./cmd/internal/cluster
  test: TestScript/cli/proxy

- promise: A --timeout after a command's name limits its wait.
  file: cmd/internal/cmdline/guess/timeout.go
  old: 'err == nil && limit > 0'
  new: 'err == nil && limit < 0'
  package: ./cmd
  test: TestTimeoutLimitsWaitOnlyAfterCommandName

- promise: A wrapper's --timeout limits no wait.
  file: cmd/internal/cmdline/guess/timeout.go
  old: 'words[token.CommandWordIndex(root, words)+1:]'
  new: 'words'
  package: ./cmd
  test: TestTimeoutLimitsWaitOnlyAfterCommandName

- promise: A rule with once loses only the reply to a write that succeeded.
  file: internal/proxy/fault/injector.go
  old: 'if rejected {'
  new: 'if false {'
  package: ./cmd/internal/cluster
  test: TestScript/cli/proxy

- promise: A priority applies without Prioritized.
  file: recipes/queue/layout.go
  old: 'o.Prioritized = true'
  new: '_ = o.Prioritized'
  package: ./recipes/queue
  test: TestPriorityAppliesWithoutPrioritized

- promise: A success is stored before the dispatcher exits.
  file: recipes/pool/dispatcher.go
  old: 'd.saveBeforeExit(ctx)'
  new: '_ = ctx'
  package: ./recipes/pool
  test: TestDispatcherStoresSuccessesWhenItExits

- promise: Pruning a success never kills a dependent task.
  file: recipes/pool/progress.go
  old: 'd.needsSave = len(d.backlog.blocked) > 0 || d.hasUnsaved'
  new: 'd.needsSave = false'
  package: ./recipes/internal/simtest
  test: TestPoolRunsTaskWhoseSuccessfulDependenciesWerePruned

- promise: A session without a password ends with its connection.
  file: ops/session_adopt.go
  old: '&& !hasPassword'
  new: '&& !hasPassword && false'
  package: ./ops
  test: TestSessionEndsWithItsConnectionOnClickHouseKeeper
