- promise: A producer checks the capacity again once others have filled half of the queue.
  file: recipes/queue/push_headroom.go
  old: h.first <= n && n < h.last
  new: h.first <= n
  package: ./recipes/internal/simtest
  test: TestProducerNoticesThatAnotherHasFilledTheQueue

- promise: Surplus markers do not make a push fail under a quota.
  file: recipes/queue/push_once.go
  old: markers.deleted.Load() == deleted
  new: markers.deleted.Load() >= deleted
  package: ./recipes/internal/simtest
  test: TestOverlappingPushesFillAHardQuota
