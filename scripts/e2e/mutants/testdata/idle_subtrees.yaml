# find --idle selects only abandoned subtrees, and deletes each one whole or not at all.

- promise: A subtree with an ephemeral znode is not idle.
  file: internal/ops/find/activity.go
  old: 'v.Stat.EphemeralOwner != 0'
  new: 'false'
  package: ./cmd/internal/e2e/safeguards
  test: TestIdleSkipsSubtreesWithAnOwnerOrARecentWrite

- promise: A subtree with a recent deletion is not idle.
  file: internal/ops/find/activity.go
  old: 'v.Stat.Mzxid, v.Stat.Pzxid)'
  new: 'v.Stat.Mzxid)'
  package: ./cmd/internal/e2e/safeguards
  test: TestIdleSkipsSubtreesWithAnOwnerOrARecentWrite

- promise: A subtree with an unreadable znode is not idle.
  file: internal/ops/find/activity.go
  old: 'if v.Err != nil || v.Stat'
  new: 'if v.Stat'
  package: ./cmd/internal/e2e/safeguards
  test: TestIdleSkipsASubtreeWithAnUnreadableZnode

- promise: A subtree whose owner exits during the walk is not idle.
  file: internal/ops/find/activity.go
  old: 'a.children != a.znodes-1'
  new: 'false'
  package: ./cmd/internal/e2e/safeguards
  test: TestIdleSkipsASubtreeWhoseOwnerExitsDuringTheWalk

- promise: A deletion that cannot be dated does not count as idle.
  file: internal/ops/find/activity.go
  old: 'zxid <= c.lastOld'
  new: 'true'
  package: ./cmd/internal/e2e/safeguards
  test: TestIdleNamesDeletionsThatItCannotDate

- promise: One write with a wrong time does not make a subtree idle.
  file: internal/ops/find/activity.go
  old: 'zxid < c.firstNew'
  new: 'true'
  package: ./cmd/internal/e2e/safeguards
  test: TestIdleDistrustsAClockThatWasWrongForSomeWrites

- promise: The servers' own znodes are never idle, and date nothing.
  file: internal/ops/find/idle.go
  old: 'conn.IsInternal(v.Path)'
  new: 'false'
  package: ./cmd/internal/e2e/safeguards
  test: TestIdleIgnoresTheServersOwnZnodes

- promise: A placeholder is never an idle subtree.
  file: internal/ops/find/idle.go
  old: 'v.Depth == level && !isPlaceholder'
  new: 'v.Depth == level'
  package: ./cmd/internal/e2e/safeguards
  test: TestIdleTreatsPlaceholdersAndContainersAsPartsOfTheirSubtree

- promise: On ClickHouse Keeper, find --idle deletes nothing.
  file: cmd/internal/znode/find.go
  old: 'filter.MayDelete = f.delete || argv != nil'
  new: 'filter.MayDelete = argv != nil'
  package: ./cmd/internal/e2e/safeguards
  test: TestIdleOnlyListsOnClickHouseKeeper

- promise: On ClickHouse Keeper, find --idle runs no command.
  file: cmd/internal/znode/find.go
  old: 'filter.MayDelete = f.delete || argv != nil'
  new: 'filter.MayDelete = f.delete'
  package: ./cmd/internal/e2e/safeguards
  test: TestIdleOnlyListsOnClickHouseKeeper

- promise: find --idle judges only one level.
  file: cmd/internal/znode/filter.go
  old: 'f.minDepth == f.depth'
  new: 'true'
  package: ./cmd/internal/znode
  test: TestScript/cli/find_idle

- promise: find --idle cannot be negated.
  file: cmd/internal/znode/filter.go
  old: 'flag == "idle"'
  new: 'false'
  package: ./cmd/internal/znode
  test: TestScript/cli/find_idle

- promise: An idle subtree is judged again before it is deleted.
  file: internal/ops/find/idle.go
  old: 'seen.isInUse() || !f.idle.isOld(seen.lastZxid)'
  new: 'false'
  package: ./cmd/internal/e2e/safeguards
  test: TestIdleSubtreeThatWakesUpDuringThePromptIsNamed

- promise: An idle subtree survives a write just before its deletion.
  file: internal/ops/find/idle.go
  old: 'ops.DeleteOp(v.Path, v.Stat.Version)'
  new: 'ops.DeleteOp(v.Path, ops.Any)'
  package: ./cmd/internal/e2e/safeguards
  test: TestIdleSubtreeThatWakesUpAtAnyRequestSurvivesWhole/value

- promise: One refused subtree does not keep the other idle ones.
  file: cmd/internal/data/mutation/find_idle.go
  old: 'isSubtreeRefusal(err) && n > 1'
  new: 'false'
  package: ./cmd/internal/e2e/safeguards
  test: TestIdleKeepsTheWholeSubtreeOfARestrictedZnode

- promise: The prompt for idle subtrees does not warn of ephemeral znodes.
  file: cmd/internal/data/mutation/find_idle.go
  old: 'e.Stat == nil'
  new: 'false'
  package: ./cmd/internal/e2e/safeguards
  test: TestIdlePromptDoesNotWarnOfAnOwnerThatHasReturned

- promise: Undo does not restore an idle subtree that another client has deleted.
  file: cmd/internal/data/mutation/find_idle.go
  old: 'case len(r.untouched) > 0:'
  new: 'case false:'
  package: ./cmd/internal/e2e/safeguards
  test: TestIdleSubtreeThatAnotherClientDeletesIsNotRestored

- promise: Undo restores idle subtrees after a lost reply.
  file: cmd/internal/data/mutation/find_idle.go
  old: 'err == nil || isUnknown'
  new: 'err == nil'
  package: ./cmd/internal/e2e/safeguards
  test: TestIdleDeletionIsNotRetriedAfterALostReply

- promise: Undo restores the deleted part of a large idle subtree.
  file: cmd/internal/data/mutation/find_idle.go
  old: 'saved[:len(saved)-done]'
  new: 'saved'
  package: ./cmd/internal/e2e/safeguards
  test: TestIdleStopsDeletingALargeSubtreeAtTheFirstRefusal

- promise: A large idle subtree is named if the reply to its first transaction is lost.
  file: cmd/internal/data/mutation/find_idle.go
  old: '(done > 0 || isUnknown)'
  new: 'done > 0'
  package: ./cmd/internal/e2e/safeguards
  test: TestIdleNamesALargeSubtreeThatALostReplyLeavesPartlyDeleted

- promise: Nothing idle is deleted if the kind of server is unknown.
  file: internal/ops/find/idle.go
  old: 'err != nil && f.MayDelete {'
  new: 'err != nil && false {'
  package: ./cmd/internal/e2e/safeguards
  test: TestIdleDeletesNothingIfKindOfServerIsUnknown
