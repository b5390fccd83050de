# These mistakes concern producers that wait for room in a queue, or for the end of an outage.

- promise: A waiting Push adds all its items or none.
  file: recipes/queue/push_wait.go
  old: need = len(items)
  new: need = 1
  package: ./recipes/internal/simtest
  test: TestPushWaitsUntilAllItemsFit

- promise: A waiting producer adds no more items than the queue has room for.
  file: recipes/queue/push_wait.go
  old: items[:min(room, len(items))]
  new: items[:max(min(room, 1), len(items))]
  package: ./recipes/internal/simtest
  test: TestPushInBatchesFillsPartialRoomAndLimitsEachWait

- promise: A blocked producer sends about one request a second.
  file: recipes/queue/push_wait.go
  old: await.Jitter(roomPollInterval)
  new: await.Jitter(roomPollInterval/10)
  package: ./recipes/internal/simtest
  test: TestBlockedProducerPollsOnceASecondUntilCanceled

- promise: An outage does not extend the wait for room.
  file: recipes/queue/push_wait.go
  old: deadline.Add(roomPollInterval)
  new: deadline.Add(time.Hour)
  package: ./cmd/internal/costtest
  test: TestWaitForRoomTimesOutDuringAnOutage

- promise: A streaming producer waits for its connection timeout in an outage.
  file: cmd/internal/work/outage.go
  old: max(leasetime.DefaultTimeout, t.ConnectTimeout)
  new: min(leasetime.DefaultTimeout, t.ConnectTimeout)
  package: ./cmd/internal/costtest
  test: TestStreamingProducerOutlastsAnOutageOnlyWithinItsLimit

- promise: Waiting for slow consumers does not use up a producer's limit for outages.
  file: cmd/internal/work/producer.go
  old: n > 0 && wroteNothing(err)
  new: n < 0 && wroteNothing(err)
  package: ./cmd/internal/costtest
  test: TestWaitingProducerSurvivesSessionExpiryAfterALongBatch

- promise: An outage does not shorten the wait for room.
  file: recipes/queue/push_wait.go
  old: errors.Is(err, ErrFull) || ops.Transient(err)
  new: errors.Is(err, ErrFull)
  package: ./recipes/internal/simtest
  test: TestBlockedProducerKeepsWaitingDuringALongOutage
