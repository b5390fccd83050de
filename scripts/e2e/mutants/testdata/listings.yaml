- promise: The output of a cancelled task never reaches the result of a later submission.
  file: recipes/pool/cancelled_output.go
  old: 'r.desc.Since == a.job.entry.desc.Since && '
  new: ''
  package: ./recipes/pool
  test: TestCancelledOutputGoesOnlyToItsOwnSubmission

- promise: A postponed task keeps its age while it tries again.
  file: cmd/internal/ensemble/status/pool.go
  old: descriptor.Later > 0
  new: descriptor.Later < 0
  package: ./cmd/internal/ensemble/status
  test: TestPoolTaskAgesFromItsSubmission
