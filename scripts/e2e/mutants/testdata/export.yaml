# These mistakes make export --stable call a file stable although it mixes states, or hide that there is no backup.

- promise: A stable export contains no znode that was read after a later write.
  file: ops/backup/snapshot.go
  old: consistent = consistent && s.isUnchangedSinceZxid(v.Path, wasDeleted[v.Path])
  new: consistent = true
  package: ./ops/backup
  test: TestStableExportIsAStateOfTheWritersHistory

- promise: A stable export finds the changes that send no watch event.
  file: ops/backup/snapshot.go
  old: if err := s.verify(ctx, p); err != nil {
  new: if err := ctx.Err(); err != nil {
  package: ./ops/backup
  test: TestStableExportIsAStateOfTheWritersHistory

- promise: A stable export contains no ACL that is newer than its values.
  file: ops/backup/snapshot_verify.go
  old: if v.Stat.Aversion != firstACLVersion[path] {
  new: if v.Stat.Aversion < firstACLVersion[path] {
  package: ./ops/backup
  test: TestStableExportFailsIfTheWatchMayHaveMissedAChange

- promise: A stable export finds a znode that was created without a watch event.
  file: ops/backup/snapshot_verify.go
  old: if isNew && live.Stat.Czxid <= s.zxid {
  new: if isNew && live.Stat.Czxid < 0 {
  package: ./ops/backup
  test: TestStableExportNeverMissesAWriteToAnUnreadableZnode

- promise: A stable export finds a znode that was deleted without a watch event.
  file: ops/backup/snapshot_verify.go
  old: s.tail.Pending(path).Deleted > 0
  new: s.tail.Pending(path).Deleted >= 0
  package: ./ops/backup
  test: TestStableExportNeverMissesAWriteToAnUnreadableZnode

- promise: A stable export leaves no watch on a shell's session.
  file: cmd/znode/export.go
  old: if !a.Shell.InShell {
  new: if true {
  package: ./cmd/znode
  test: TestStableExportInAShellWatchesOnASeparateSession

- promise: A failed export says that it kept the old file, even with --quiet.
  file: cmd/znode/export.go
  old: a.ErrorWarning(name + " was not replaced, because this
  new: a.ErrorNotice(name + " was not replaced, because this
  package: ./cmd/znode
  test: TestQuietExportSaysThatItKeptTheOldFile

- promise: A stable export fails if its watch has dropped events.
  file: ops/watch_tail_catch_up.go
  old: if c.tail.overflowed {
  new: if false {
  package: ./ops/backup
  test: TestStableExportFailsIfTooManyZnodesHaveEvents

- promise: A stable export does not take a znode's second deletion for its first.
  file: ops/backup/snapshot.go
  old: later.Created+later.Deleted > 0 {
  new: later.Created+later.Deleted < 0 {
  package: ./ops/backup
  test: TestStableExportNeverMisdatesTheSecondDeletionOfAZnode
