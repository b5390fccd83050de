- promise: The persistent parents of a lock are never open below a restricted znode.
  file: ops/acl_default.go
  old: 'return !isQueueEntry && op.Create.Flags != wire.FlagContainer'
  new: 'return !isQueueEntry && op.Create.Flags != wire.FlagContainer && op.Create.Flags != 0'
  package: ./ops
  test: TestPersistentParentsOfALockAreNeverOpen
