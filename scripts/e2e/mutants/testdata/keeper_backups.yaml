- promise: A copy keeps the schema version of a ClickHouse table.
  file: ops/backup/counters.go
  old: counter || claimed || isTableSchema(path, f.Data)
  new: counter || claimed
  package: ./ops/backup
  test: TestExportSavesSequenceAndVersionOnlyForZnodesThatGenerateIDs

- promise: An export from ClickHouse Keeper keeps the version of a counter with children.
  file: ops/backup/subtree.go
  old: CountersOf(v.Path, counted)
  new: CountersOf(v.Path, v.Found)
  package: ./ops/backup
  test: TestExportSavesTheVersionOfAnEmptyParentOnlyOnKeeper

- promise: An import into ClickHouse Keeper raises no version before the sequence counters.
  file: ops/backup/plan_counters.go
  old: '!l.hasChildren && l.want.Version > 0'
  new: 'l.want.Version >= 0'
  package: ./ops/backup
  test: TestImportRaisesSequenceCountersOfParentsBeforeAnyVersion

- promise: A restored item does not look failed before its version is raised.
  file: ops/backup/plan_counters.go
  old: '!l.hasChildren && l.want.Version > 0'
  new: 'l.want.Version < 0'
  package: ./ops/backup
  test: TestImportRaisesSequenceCountersOfParentsBeforeAnyVersion

- promise: An export from ClickHouse Keeper can be applied without writing to an existing empty parent.
  file: ops/backup/plan_counters.go
  old: if l.mayBeCleared && (l.hasChildren || l.isParent) && !i.isMove {
  new: if false {
  package: ./ops/backup
  test: TestImportOnlyWarnsOfTheRefusedVersionOfAnExistingEmptyParent

- promise: The refused version of a new parent from ClickHouse Keeper fails the import.
  file: ops/backup/plan_counters.go
  old: t.action != Create && !n.Null
  new: '!n.Null'
  package: ./ops/backup
  test: TestImportOnlyWarnsOfTheRefusedVersionOfAnExistingEmptyParent

- promise: The Stats of ClickHouse Keeper do not fail a stable export.
  file: ops/backup/snapshot_verify.go
  old: s.tail.Stays() && !s.tree.Conn.IsClickHouseKeeper()
  new: s.tail.Stays()
  package: ./ops/backup
  test: TestExportToleratesTheStatsOfKeeper

- promise: An ignored value does not fail an export from ClickHouse Keeper without temporary space.
  file: ops/backup/export.go
  old: s.Pzxid, int64(s.Aversion)
  new: s.Pzxid, int64(s.Cversion), int64(s.Aversion)
  package: ./ops/backup
  test: TestExportToleratesTheStatsOfKeeper

- promise: No recursive watch is set on a ClickHouse Keeper whose events name the wrong znode.
  file: ops/server_features.go
  old: '{7, 15}'
  new: '{7}'
  package: ./ops/watch
  test: TestRecursiveWatchDependsOnTheFeatureFlagsOfKeeper

- promise: A watcher does not list a group on ClickHouse Keeper because its members were written.
  file: ops/watch/poll_read.go
  old: n.expected.Cversion = f.Stat.Cversion
  new: _ = f
  package: ./ops/watch
  test: TestPollOnKeeperDoesNotListAGroupWhoseMembersWereWritten

- promise: An undo on ClickHouse Keeper restores the version of a counter with children.
  file: internal/ops/journal/counters.go
  old: if s.mayBeNull {
  new: if false {
  package: ./internal/ops/journal
  test: TestUndoRestoresTheVersionOfAnEmptyParentOnlyOnKeeper
