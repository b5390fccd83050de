# No copy opens a private tree, or loses a counter or a value silently.

- promise: An open tree inherits below a private parent.
  file: ops/backup/choose_acl.go
  old: 'f.parentClosed || followsNewParent'
  new: 'f.parentClosed || (followsNewParent && false)'
  package: ./ops/backup
  test: TestInheritingImportReadsOneACL

- promise: The descendants of a private copy are private.
  file: ops/backup/default_acl.go
  old: 't.closed = facts.open && n.usesDefaultACL'
  new: 't.closed = facts.open && n.usesDefaultACL && n.Path == i.root'
  package: ./ops/backup
  test: TestInheritingImportReadsOneACL

- promise: A private copy is not opened below an unreadable parent.
  file: ops/backup/compare.go
  old: 'Unread, closed: i.closesSubtree(n)'
  new: 'Unread'
  package: ./ops/backup
  test: TestOpenZnodeBelowUnreadableParentIsNotCreated

- promise: A move below a private parent inherits its ACL.
  file: ops/backup/move.go
  old: 'ops.CreateOptions{ACL: acl,'
  new: 'ops.CreateOptions{ACL: append(acl[:0:0], z.effectiveACL()...),'
  package: ./cmd/internal/znode
  test: TestCopyExamples

- promise: A move below a private parent can be resumed.
  file: cmd/internal/znode/internal/transfer/move_subtree.go
  old: 'if s.Opens {'
  new: 'if false {'
  package: ./cmd/internal/znode
  test: TestScript/cli/private_copies

- promise: A restore stays open below a private root.
  file: ops/backup/choose_acl.go
  old: '&& !isRestoredTop'
  new: '&& (!isRestoredTop || true)'
  package: ./ops/backup
  test: TestRestoreIsExactBelowRestrictedRootOnly

- promise: Undo is exact below a private chroot.
  file: ops/backup/plan.go
  old: ' || i.takesTreeAsGiven()'
  new: ''
  package: ./ops/backup
  test: TestOwnTreeIsRestoredUnderChroot

- promise: An export lists the open ACL of a root below a private parent.
  file: ops/backup/subtree.go
  old: 'return !inherit.IsPublic(acl), nil'
  new: 'return inherit.IsPublic(acl) && false, nil'
  package: ./ops/backup
  test: TestExportListsOnlyTheACLsThatAreOpenOnPurpose

- promise: The export of a private tree lists every ACL.
  file: ops/backup/explicit_acls.go
  old: 'n.listsACL = true'
  new: 'n.listsACL = false'
  package: ./ops/backup
  test: TestExportListsOnlyTheACLsThatAreOpenOnPurpose

- promise: A record that is added to a private export inherits.
  file: ops/backup/explicit_acls.go
  old: 'n.ACL == nil && isMarked'
  new: 'false'
  package: ./cmd/internal/znode
  test: TestCopyExamples

- promise: A restore refuses to open a private znode.
  file: ops/backup/default_acl.go
  old: 'len(i.refusedToOpen) == 0'
  new: 'true'
  package: ./ops/backup
  test: TestImportNeverOpensRestrictedZnode

- promise: A copy to another path keeps a private ACL.
  file: ops/backup/choose_acl.go
  old: 'case f.exists && opens:'
  new: 'case false:'
  package: ./ops/backup
  test: TestImportNeverOpensRestrictedZnode

- promise: Import warns of a mixed export.
  file: ops/backup/import_file.go
  old: 'if o.OnMessage != nil {'
  new: 'if false {'
  package: ./ops/backup
  test: TestImportWarnsOfMixedExport

- promise: apply fails if a new znode loses its counter.
  file: ops/backup/plan_counters.go
  old: 'lost := r.New'
  new: 'lost := r.New[:0]'
  package: ./cmd/internal/znode
  test: TestScript/cli/skipped_counters

- promise: A copy fails if an ACL makes a new znode lose its counter.
  file: cmd/internal/znode/lost_counters.go
  old: 'case lost.RefusedFatal:'
  new: 'case false:'
  package: ./cmd/internal/znode
  test: TestScript/cli/skipped_counters

- promise: apply tolerates that an existing znode loses its counter.
  file: ops/backup/plan_counters.go
  old: 'i.RequireCounters && '
  new: ''
  package: ./cmd/internal/znode
  test: TestScript/cli/skipped_counters

- promise: diff reports a value that a directory lacks.
  file: ops/backup/diff.go
  old: '|| !ignore.sameData(d.A.Data, d.B.Data)'
  new: '|| (!d.A.anyData && !ignore.sameData(d.A.Data, d.B.Data))'
  package: ./cmd/internal/znode
  test: TestScript/cli/hand_made_directory

- promise: An open tree stays open only below its own parent.
  file: ops/backup/choose_acl.go
  old: 'i.keepsParent && '
  new: ''
  package: ./cmd/internal/znode
  test: TestCopyExamples

- promise: A mirror that may be private is not imported as a public tree.
  file: ops/backup/default_acl.go
  old: '!n.mayBePrivate || '
  new: 'true || '
  package: ./cmd/internal/znode
  test: TestCopyExamples

- promise: A converted mirror stays marked.
  file: ops/backup/explicit_acls.go
  old: ' || n.mayBePrivate'
  new: ''
  package: ./cmd/internal/znode
  test: TestCopyExamples

- promise: An open copy inside another directory inherits.
  file: internal/ops/folder/nested.go
  old: 'if listsOpenRoot {'
  new: 'if false {'
  package: ./cmd/internal/znode
  test: TestCopyExamples

- promise: The mirror of a chroot needs a destination.
  file: internal/ops/folder/metadata.go
  old: 'strings.TrimSuffix(chroot, "/")'
  new: 'chroot[:0]'
  package: ./cmd/internal/znode
  test: TestCopyExamples

- promise: Undo may restore an old password.
  file: ops/backup/access.go
  old: ' || i.takesTreeAsGiven()'
  new: ''
  package: ./ops/backup
  test: TestOwnTreeMayHaveOldPassword
