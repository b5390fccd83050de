# Mistakes in mirrors, the undo journal and the fallbacks of an export.

- promise: After a data loss, a mirror waits for the rest of the import.
  file: internal/ops/mirror/data_loss.go
  old: restored >= kept
  new: restored >= kept-1
  package: ./internal/ops/mirror
  test: TestRetainerWaitsForTheRestOfAnImport

- promise: A mirror also waits for an import that has begun before the mirror reconnects.
  file: ops/watch/connect.go
  old: 'w.awaitsRestore = true'
  new: 'w.awaitsRestore = false'
  package: ./internal/ops/mirror
  test: TestReconnectDuringAnImport

- promise: After a data loss, an empty root does not start a mirror's timeout.
  file: internal/ops/mirror/data_loss.go
  old: 'for isEmpty := true; isEmpty; {'
  new: 'for isEmpty := true; isEmpty; isEmpty = false {'
  package: ./internal/ops/mirror
  test: TestEmptyRootDoesNotStartTheTimeout

- promise: A mirror without its chroot changes nothing.
  file: cmd/internal/znode/recorded_source.go
  old: 'if chroot == "" {'
  new: 'if chroot != "/" {'
  package: ./cmd/internal/znode
  test: TestScript/cli/mirror_without_chroot

- promise: A mirror can move from a chroot to the root of other servers.
  file: cmd/internal/znode/recorded_source.go
  old: '!haveCommonServer(recordedServers, servers)'
  new: '!haveCommonServer(recordedServers, append(servers, recordedServers...))'
  package: ./cmd/internal/znode
  test: TestChrootIsMissingOnlyOnTheSameServers

- promise: An unattended update that erases a public value can be undone.
  file: cmd/internal/data/mutation/value.go
  old: g.restartUndo(c, isBlank(data))
  new: g.restartUndo(c, false)
  package: ./cmd/internal/data/mutation
  test: TestUnattendedUpdateIsSavedOnlyIfItErasesAValue

- promise: An unattended update that erases a secret leaves no copy in the journal.
  file: cmd/internal/data/mutation/value.go
  old: '!isPublicValue(states[0])'
  new: isBlank(old)
  package: ./cmd/internal/znode
  test: TestScript/cli/script_mistakes

- promise: The prompt says that ephemeral znodes cannot be restored.
  file: cmd/internal/data/mutation/mutation.go
  old: c.draft != nil && c.draft.HasEphemerals()
  new: 'false'
  package: ./cmd/internal/data/mutation
  test: TestPromptSaysThatEphemeralZnodesCannotBeRestored

- promise: undo says that ephemeral znodes cannot be restored.
  file: internal/ops/journal/journal.go
  old: e.Ephemerals = d.HasEphemerals()
  new: e.Ephemerals = false
  package: ./cmd/internal/znode
  test: TestScript/cli/undo_ephemerals

- promise: An ephemeral znode that remains is not reported as one that cannot be restored.
  file: internal/ops/journal/draft.go
  old: delete(d.skippedEphemerals, path)
  new: _ = path
  package: ./cmd/internal/data/mutation
  test: TestEphemeralZnodeThatRemainsIsNotRecordedAsLost

- promise: An export leaves time for two scans if it gets no second session.
  file: ops/backup/snapshot.go
  old: context.WithTimeout(ctx, firstDialTimeout(ctx))
  new: context.WithCancel(ctx)
  package: ./ops/backup
  test: TestExportWithoutASecondSessionNeedsAQuietSubtree/quiet

- promise: A znode without children replaces the export of another path.
  file: cmd/internal/znode/internal/transfer/existing_export.go
  old: ' && tree.Root() == root'
  new: ''
  package: ./cmd/internal/znode
  test: TestScript/cli/export_other_root

- promise: An export notices that its root was replaced.
  file: ops/bulk_requests.go
  old: 'if !f.hasStat() {'
  new: 'if !f.hasStat() || f.Stat.Czxid != s.Czxid {'
  package: ./ops/backup
  test: TestStableExportNeverMixesAReplacedRootWithItsNewChildren

- promise: An export without ACLs is not told to ignore them.
  file: cmd/internal/data/location/unstable.go
  old: ' && !cause.NoACL'
  new: ''
  package: ./cmd/internal/znode
  test: TestCopyWithoutACLsIsNotToldToIgnoreThem

- promise: A cleanup by age keeps a held lock.
  file: cmd/internal/data/mutation/find.go
  old: err == nil && filter.SparesEphemerals()
  new: err == nil && false
  package: ./cmd/internal/znode
  test: TestScript/cli/find_ephemerals

- promise: A filter does not damage a compressed value.
  file: cmd/internal/data/mutation/value.go
  old: err == nil && content.IsDamagedCopy(old.Plain, data)
  new: err == nil && false
  package: ./cmd/internal/znode
  test: TestScript/cli/compressed_values

- promise: Undo never writes a hidden password hash.
  file: internal/ops/journal/plan.go
  old: 'case hidden >= 0:'
  new: 'case hidden >= len(steps):'
  package: ./cmd/internal/znode
  test: TestScript/cli/hidden_hashes

- promise: Undo raises the counter of a recreated container past the restored children.
  file: internal/ops/journal/undo.go
  old: s.keptParents = parentsOfSequentials(s.changes)
  new: s.keptParents = nil
  package: ./cmd/internal/znode
  test: TestScript/cli/undo_parents
