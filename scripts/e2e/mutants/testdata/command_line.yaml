# These mistakes make zooctl misread what the user typed, or print a message that is missing or needless.

- promise: A flag with a typographic dash is not taken for a path.
  file: cmd/internal/cli/typographic_dashes.go
  old: spec.Of(cmd).KindAt(i) != spec.Word
  new: spec.Of(cmd).KindAt(i).IsZnode()
  package: ./cmd
  test: TestEveryPathArgumentRejectsAFlagWithATypographicDash

- promise: A name after -- may spell a flag with a typographic dash.
  file: cmd/internal/cli/typographic_dashes.go
  old: args = args[:end]
  new: args = args[:]
  package: ./cmd
  test: TestScript/cli/typographic_dashes

- promise: The shell stores typed text in any encoding.
  file: shell/terminal.go
  old: return toEditor(key)
  new: return key
  package: ./shell
  test: TestTypedTextKeepsItsBytesInAnyEncoding

- promise: A script that a test stops prints no message.
  file: shell/shell.go
  old: 'status != exitNo && '
  new: ''
  package: ./shell
  test: TestFailedScriptReportsItsLineOnlyIfCommandsRemain

- promise: watch does not warn of --initial if --until tests the initial events.
  file: cmd/internal/znode/watch.go
  old: dropsCreated && w.limits.Until == nil
  new: dropsCreated
  package: ./cmd/internal/znode
  test: TestScript/cli/watch_initial

- promise: An emptied pool can serve as a queue.
  file: internal/zk/recipelayout/queue_or_pool.go
  old: ' && !slices.Contains(ParentZnodes(Queue), name)'
  new: ''
  package: ./cmd/internal/work
  test: TestScript/cli/queue_or_pool
