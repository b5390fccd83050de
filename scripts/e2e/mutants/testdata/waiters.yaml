# These mistakes concern what a waiting command reads and reports, and which commands wait for a Kerberos ticket.

- promise: A waiter does not reread an unchanged wait queue.
  file: cmd/internal/report/waitreason/on_change.go
  old: if slices.Equal(stats, lastStats) {
  new: if false && slices.Equal(stats, lastStats) {
  package: ./cmd/internal/coord/internal/holding
  test: TestLockPositionFollowsChangesWithoutReadingTheWaiters

- promise: A waiter reads the other waiters' znodes only to find its own.
  file: cmd/internal/coord/internal/holding/position_reader.go
  old: if all.Index(q.own) < 0 {
  new: if true {
  package: ./cmd/internal/coord/internal/holding
  test: TestLockPositionFollowsChangesWithoutReadingTheWaiters

- promise: A verbose waiter does not repeat its position after an outage.
  file: cmd/internal/coord/internal/holding/position.go
  old: return "", err
  new: return "", nil
  package: ./cmd/internal/coord/internal/holding
  test: TestVerboseWaiterDoesNotRepeatItsPositionAfterAnOutage

- promise: A queued take does not poll the permits.
  file: recipes/semaphore_take.go
  old: 'case <-changed:'
  new: 'case <-changed: ; default:'
  package: ./cmd/internal/costtest
  test: TestCost/semaphore_take/script

- promise: A service that has never connected does not wait for a Kerberos ticket.
  file: cmd/internal/ensemble/target/sessions.go
  old: s.WaitsForKerberosTicket && s.HasConnected() &&
  new: s.WaitsForKerberosTicket &&
  package: ./cmd/internal/ensemble/target
  test: TestMissingTicketIsAnOutageOnlyForAServiceThatHasConnected

- promise: A batch job does not wait for a Kerberos ticket.
  file: cmd/internal/ensemble/target/sessions.go
  old: s.WaitsForKerberosTicket && s.HasConnected() &&
  new: s.HasConnected() &&
  package: ./cmd/internal/ensemble/target
  test: TestMissingTicketIsAnOutageOnlyForAServiceThatHasConnected

- promise: A semaphore waiter that has closed its session to leave the queue can continue with a new one.
  file: recipes/semaphore.go
  old: "\t\tinQueue.Leave()\n\t\tif errors.Is(s.conn.Err(), ops.ErrClosed) {"
  new: "\t\tinQueue.Leave()\n\t\tif false {"
  package: ./recipes
  test: TestPermitWaiterThatCannotLeaveTheQueueReportsALostSession
