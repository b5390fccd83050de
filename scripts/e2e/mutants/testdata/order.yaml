# Mistakes that break the order of a queue, or make keeping it expensive.

- promise: Workers that collide keep the order of long jobs.
  file: recipes/queue/picker.go
  old: "p.collisions++\n\tif p.keepsOrder(wantsTickets) {"
  new: "p.collisions++\n\tif false {"
  package: ./recipes/internal/simtest
  test: TestBusyWorkersKeepTheOrderOfABacklog

- promise: A short first job does not break the order.
  file: recipes/queue/ticket.go
  old: b.balance > shortJobsBalance
  new: b.balance >= 0
  package: ./recipes/queue
  test: TestOnlyAClearlyShortFirstJobEndsTheDrawingOfTickets

- promise: Short jobs do not break the order of a later wave.
  file: recipes/queue/consumer.go
  old: c.q.tickets.forgetShortJobs()
  new: ''
  package: ./recipes/queue
  test: TestConsumerDrawsTicketsAgainAfterAWait

- promise: Short jobs draw no tickets after a collision.
  file: recipes/queue/ticket.go
  old: ' && c.q.tickets.hasLongJobs()'
  new: ''
  package: ./recipes/internal/simtest
  test: TestShortJobsDrawTicketsOnlyWhenInvited

- promise: A ticket does not erase the value of a lock path.
  file: recipes/queue/ticket.go
  old: 'c.listing.claimsStat.DataLength == 0 && '
  new: ''
  package: ./recipes/internal/simtest
  test: TestWorkersThatMayNotDrawTicketsSpreadOut

- promise: Workers that are denied tickets spread out.
  file: recipes/queue/ticket.go
  old: ' && !c.q.tickets.isDenied()'
  new: ''
  package: ./recipes/internal/simtest
  test: TestWorkersThatMayNotDrawTicketsSpreadOut

- promise: A faster worker does not starve a distant one.
  file: recipes/queue/picker.go
  old: ' && !p.isOutrun()'
  new: ''
  package: ./recipes/internal/simtest
  test: TestDistantWorkerGetsItemsBesideAFastOne
