# By default, a data command neither leaks nor destroys.

- promise: A new znode inherits the ACL of a restricted parent.
  file: ops/acl_inherit.go
  old: 'found.missing || inherit.IsPublic(found.entries)'
  new: 'true || inherit.IsPublic(found.entries)'
  package: ./ops
  test: TestNewZnodesInheritTheACLOfARestrictedParent

- promise: A new znode below a public parent is open.
  file: internal/ops/inherit/inherit.go
  old: 'wire.PermCreate | wire.PermRead'
  new: 'wire.PermAll'
  package: ./cmd/internal/znode
  test: TestScript/cli/inherit_acl

- promise: An inherited ACL never locks out the creator.
  file: ops/acl_inherit.go
  old: 'if lockedOut {'
  new: 'if false && lockedOut {'
  package: ./cmd/internal/znode
  test: TestScript/cli/inherit_acl

- promise: An export directory keeps an open child of a private parent open.
  file: ops/backup/tree.go
  old: 'if private.visit(n) {'
  new: 'if private.visit(n) && false {'
  package: ./cmd/internal/znode
  test: TestScript/cli/inherit_acl

- promise: An import reads no ACL for a directory that it leaves unchanged.
  file: ops/backup/plan.go
  old: '			if t.action == Create {'
  new: '			if true {'
  package: ./ops/backup
  test: TestApplyOfDirectoryReadsOnlyTheACLsThatNewZnodesInherit

- promise: A write outside the shell needs an absolute path.
  file: cmd/internal/cli/relative_paths.go
  old: 'err = argument.RequireAbsolute(c.shell.Getenv, arg, spec.Has(cmd, spec.NamesNewZnodes))'
  new: 'err = nil'
  package: ./cmd
  test: TestCommandsSuggestedByErrorMessagesCanBeRun/relative_paths

- promise: A transaction outside the shell needs absolute paths.
  file: cmd/internal/znode/txn.go
  old: 'err != nil && !a.Shell.HasCurrentZnode()'
  new: 'err != nil && false'
  package: ./cmd
  test: TestCommandsSuggestedByErrorMessagesCanBeRun/relative_paths

- promise: A move to a bare name is rejected.
  file: cmd/internal/znode/internal/transfer/move.go
  old: 'to.IsLocal() && !to.Marked'
  new: 'false'
  package: ./cmd
  test: TestCommandsSuggestedByErrorMessagesCanBeRun/relative_paths

- promise: find needs a path outside the shell.
  file: cmd/internal/znode/find.go
  old: 'len(roots) == 0 && !a.Shell.HasCurrentZnode()'
  new: 'false'
  package: ./cmd
  test: TestCommandsSuggestedByErrorMessagesCanBeRun/relative_paths

- promise: apply --watch keeps a restricted ACL.
  file: ops/backup/choose_acl.go
  old: ' && !f.keepRestricted'
  new: ''
  package: ./ops/backup
  test: TestImportNeverOpensRestrictedZnode

- promise: Variables with different chroots are rejected.
  file: cmd/internal/ensemble/target/selection.go
  old: 'r.chrootOf(selected) == r.chrootOf(other)'
  new: 'true'
  package: ./cmd
  test: TestCommandsSuggestedByErrorMessagesCanBeRun/wrong_ensemble

- promise: Variables that agree select the context.
  file: cmd/internal/ensemble/target/selection.go
  old: 'len(r.conflicts(s)) == 0 {'
  new: 'false {'
  package: ./cmd
  test: TestCommandsSuggestedByErrorMessagesCanBeRun/wrong_ensemble

- promise: An empty stdin does not erase a value.
  file: cmd/internal/znode/set.go
  old: 'stat.DataLength > 0'
  new: 'stat.DataLength < 0'
  package: ./cmd
  test: TestCommandsSuggestedByErrorMessagesCanBeRun/erased_data

- promise: Remove checks version 0.
  file: ops/znode_remove.go
  old: '		if opts.IfVersion != nil {'
  new: '		if opts.IfVersion != nil && *opts.IfVersion != 0 {'
  package: ./ops
  test: TestVersionCheckIsOptionalWhenRemovingZnode

- promise: A bare value does not change the type of a field.
  file: internal/ops/content/field_type.go
  old: 'newType == typeOf(old) {'
  new: 'true {'
  package: ./cmd/internal/znode
  test: TestScript/cli/update_field_checks

- promise: Pruning does not ignore a value that has no file.
  file: ops/backup/compare.go
  old: 'n.anyData && i.Prune && len(f.Data) > 0'
  new: 'false'
  package: ./cmd/internal/znode
  test: TestScript/cli/hand_made_directory

- promise: The commands of zkCli.sh take paths literally.
  file: cmd/internal/znode/patterns.go
  old: 'a.Line.Parsed().LiteralPaths'
  new: 'false'
  package: ./cmd/internal/znode
  test: TestScript/cli/zkcli_literal_paths

- promise: A restore without its chroot needs a path.
  file: ops/backup/chroot.go
  old: 'chroot != "" && o.Path == ""'
  new: 'chroot == "/" && o.Path == ""'
  package: ./cmd
  test: TestCommandsSuggestedByErrorMessagesCanBeRun/wrong_ensemble

- promise: A wrong password in an ACL is rejected.
  file: cmd/internal/data/mutation/acl_check.go
  old: 'k.wrongPassword != nil && !k.lockoutUncertain'
  new: 'false'
  package: ./cmd/internal/znode
  test: TestScript/cli/wrong_password

- promise: A mirror hides placeholders.
  file: cmd/internal/znode/mirror.go
  old: 'm.watchOpts.HidePlaceholders = true'
  new: 'm.watchOpts.HidePlaceholders = false'
  package: ./cmd/internal/znode
  test: TestScript/cli/mirror_placeholder

- promise: An export without children replaces no backup that has some.
  file: cmd/internal/znode/internal/transfer/export.go
  old: 'e.Znodes <= 1'
  new: 'false'
  package: ./cmd
  test: TestCommandsSuggestedByErrorMessagesCanBeRun/erased_data

- promise: A copy without children replaces no backup that has some.
  file: cmd/internal/znode/internal/transfer/existing_export.go
  old: '!hasChildren(ctx, tree) &&'
  new: 'false &&'
  package: ./cmd
  test: TestCommandsSuggestedByErrorMessagesCanBeRun/erased_data

- promise: A password in a connection string is not printed.
  file: cmd/internal/ensemble/target/redact.go
  old: '"***" + text[at:]'
  new: 'text'
  package: ./cmd/internal/znode
  test: TestScript/cli/password_in_servers

- promise: An export does not replace a dangling symbolic link.
  file: internal/sys/atomicfile/atomicfile.go
  old: 'os.Readlink(name); err == nil'
  new: 'os.Readlink(name); false && err == nil'
  package: ./cmd
  test: TestCommandsSuggestedByErrorMessagesCanBeRun/erased_data

- promise: A TLS key alone enables TLS.
  file: cmd/internal/ensemble/target/tls.go
  old: ' || t.Key != ""'
  new: ''
  package: ./cmd/internal/znode
  test: TestScript/cli/password_in_servers

- promise: A transaction must be UTF-8.
  file: cmd/internal/znode/txn.go
  old: 'lines.UTF8 = true'
  new: 'lines.UTF8 = false'
  package: ./cmd
  test: TestCommandsSuggestedByErrorMessagesCanBeRun/text_encodings

- promise: A script keeps the safeguards of a context after connect.
  file: cmd/internal/ensemble/target/member.go
  old: 'pinned.origins = append(pinned.origins, used)'
  new: '_ = used'
  package: ./cmd/internal/repl
  test: TestScript/cli/shell_line_state

- promise: A script on stdin must be UTF-8.
  file: cmd/internal/repl/shell.go
  old: 'script.UTF8 = true'
  new: 'script.UTF8 = false'
  package: ./cmd
  test: TestCommandsSuggestedByErrorMessagesCanBeRun/text_encodings

- promise: A sourced script must be UTF-8.
  file: cmd/internal/repl/source.go
  old: 'text.UTF8 = true'
  new: 'text.UTF8 = false'
  package: ./cmd
  test: TestCommandsSuggestedByErrorMessagesCanBeRun/text_encodings

- promise: The znodes of a quota inherit no ACL.
  file: ops/znode_quota.go
  old: 'if c.InheritsACL() {'
  new: 'if false {'
  package: ./cmd/internal/znode
  test: TestScript/cli/quota_parents

- promise: A job does not start if its record cannot inherit an ACL.
  file: ops/request_submit.go
  old: 'c.probe(ctx, s, len(sent))'
  new: 'c.probe(ctx, s, len(s.txn))'
  package: ./cmd/internal/znode
  test: TestScript/cli/inherit_acl
