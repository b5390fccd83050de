# These mistakes make an export or copy mix states unnoticed, fail without need, or hide that there is no backup.

- promise: A stable export contains no znode that was read after a later write.
  file: ops/backup/snapshot_rounds.go
  old: v.Err == nil && lastZxid(v.Stat) <= s.zxid &&
  new: v.Err == nil &&
  package: ./ops/backup
  test: TestStableExportIsAStateOfTheWritersHistory

- promise: A stable export rereads the parent of a znode that came or went.
  file: ops/backup/snapshot_rounds.go
  old: s.owed[parent] = true
  new: delete(s.owed, "")
  package: ./ops/backup
  test: TestStableExportFollowsChanges

- promise: A stable export finds the changes that send no watch event.
  file: ops/backup/snapshot.go
  old: return s, s.verify(ctx, t.progress)
  new: return s, s.reconcile()
  package: ./ops/backup
  test: TestStableExportIsAStateOfTheWritersHistory

- promise: A stable export contains no ACL that is newer than its values.
  file: ops/backup/snapshot_rounds.go
  old: s.undatedACLs[v.Path] = true
  new: s.undatedACLs[v.Path] = false
  package: ./ops/backup
  test: TestStableExportTriesAgainIfTheWatchMayHaveMissedAChange

- promise: A stable export finds a znode that was deleted without a watch event.
  file: ops/backup/snapshot_verify.go
  old: s.hasContent(path) && v.Stat.NumChildren != children[path]
  new: s.hasContent(path) && v.Stat.NumChildren > children[path]
  package: ./ops/backup
  test: TestStableExportNeverMisdatesTheDeletionOfAnUnreadableZnode

- promise: A stable export counts unreadable short-lived children.
  file: ops/backup/snapshot_verify.go
  old: v.Stat.Cversion == was.Cversion+
  new: v.Stat.Cversion >= was.Cversion+
  package: ./ops/backup
  test: TestStableExportNeverMisdatesTheDeletionOfAnUnreadableZnode

- promise: A stable export does not take a znode's deletion for its last event.
  file: ops/watch_tail.go
  old: t.gone[i] = typ == wire.EventNodeDeleted
  new: t.gone[i] = t.notices[i].Deleted > 0
  package: ./ops/backup
  test: TestStableExportFollowsChanges

- promise: A stable export notices that its watch has dropped events.
  file: ops/watch_tail_catch_up.go
  old: if c.tail.overflowed {
  new: if false {
  package: ./ops
  test: TestCatchUpFailsOnlyOnceEventsAreDropped

- promise: Without a watch, a stable export contains no child that is newer than its parent.
  file: ops/backup/snapshot_unwatched.go
  old: lastZxid(v.Stat) > state.zxid ||
  new: ''
  package: ./ops/backup
  test: TestStableExportWithoutAWatchDatesNewChildren

- promise: A steady writer does not defeat an export.
  file: ops/backup/snapshot_plan.go
  old: 'case !isDeleted || h.creations > 1:'
  new: 'case isDeleted && h.creations > 1:'
  package: ./ops/backup
  test: TestStableExportSucceedsAlthoughEveryRoundTripHasAWrite/alternating_znodes

- promise: The short-lived items of a queue do not defeat an export.
  file: ops/backup/snapshot_guess.go
  old: if s.last == s.first {
  new: if s.last >= s.first {
  package: ./ops/backup
  test: TestStableExportSucceedsAlthoughEveryRoundTripHasAWrite/numbered_names

- promise: A later attempt reads the znodes that have changed without an event.
  file: ops/backup/snapshot_plan.go
  old: p.pinned[path] = true
  new: delete(p.pinned, path)
  package: ./ops/backup
  test: TestStableExportSucceedsAlthoughEveryRoundTripHasAWrite/ACL_changes

- promise: An export leaves no watch on its caller's connection.
  file: ops/backup/snapshot.go
  old: 'tail, err := t.conn.Tail('
  new: 'tail, err := t.tree.Conn.Tail('
  package: ./ops/backup
  test: TestExportLeavesTheWatchesOfItsCallerAlone

- promise: cp reads one state by default.
  file: cmd/internal/znode/cp.go
  old: '"stable", true'
  new: '"stable", false'
  package: ./cmd/internal/znode
  test: TestCopiesOfABusySubtreeHaveOneState

- promise: A mixed read writes no znodes.
  file: cmd/internal/data/location/location.go
  old: 'takeSnapshot := live.StableSnapshot'
  new: 'takeSnapshot := live.Snapshot'
  package: ./cmd/internal/znode
  test: TestMixedReadWritesNoZnodes

- promise: A mixed copy does not replace an earlier one.
  file: cmd/internal/znode/internal/transfer/copy.go
  old: to.Path = unstableName(to.Path)
  new: '_ = unstableName(to.Path)'
  package: ./cmd/internal/znode
  test: TestMixedCopyNeverReplacesAnEarlierOne

- promise: A failed export says that it kept the old file, even with --quiet.
  file: cmd/internal/znode/export.go
  old: a.IO.ErrorWarning(transfer.DescribeKept(name))
  new: a.IO.ErrorNotice(transfer.DescribeKept(name))
  package: ./cmd/internal/znode
  test: TestMixedCopyNeverReplacesAnEarlierOne

- promise: A mixed export is no success in a pipeline.
  file: cmd/internal/data/location/unstable.go
  old: if !isStream {
  new: if true {
  package: ./cmd/internal/znode
  test: TestMixedExportIsRejectedOnlyFromStdin

- promise: A queue's ticket counter does not block an import.
  file: ops/backup/plan_counters.go
  old: if recipelayout.HasNoCounters(l.path, known.contains) {
  new: if false {
  package: ./ops/backup
  test: TestImportSkipsOnlyTheCountersThatQueuesAndPoolsDoNotUse

- promise: An import compares the existing znodes that follow a missing branch.
  file: ops/backup/compare.go
  old: return i.tasks[at].action == Create
  new: return at >= 0
  package: ./ops/backup
  test: TestImportReadsOnlyZnodesThatMayExist

- promise: After a lost reply, an import looks for the znodes below a new parent.
  file: ops/backup/compare.go
  old: '!i.planned && len(path)'
  new: len(path)
  package: ./ops/backup
  test: TestImportFindsItsZnodesBelowNewParentAfterLostReply

- promise: An import rejects an invalid path below a missing parent before it writes.
  file: ops/backup/compare.go
  old: 'ops.CheckPath(n.Path) != nil || '
  new: ''
  package: ./ops/backup
  test: TestImportRejectsInvalidPathBelowMissingParentBeforeWriting

- promise: A scan reads a child list after the Stat that an export stores.
  file: ops/scan_read.go
  old: '{wire.OpGetData, wire.OpGetChildren}'
  new: '{wire.OpGetChildren, wire.OpGetData}'
  package: ./ops
  test: TestScannedStatIsNoNewerThanChildList

- promise: A reread ACL does not make a scanned Stat newer than its child list.
  file: ops/bulk_requests.go
  old: if !v.hasStat() {
  new: if true {
  package: ./ops
  test: TestScannedStatIsNoNewerThanChildList

- promise: A scan with ACLs lists no znode of its last level.
  file: ops/scan_read.go
  old: ' && !slices.ContainsFunc(all, s.atLastLevel)'
  new: ''
  package: ./ops
  test: TestScanWithACLsStopsAtItsDepth
