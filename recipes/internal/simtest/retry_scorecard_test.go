package simtest_test

import (
	"cmp"
	"context"
	"slices"
	"testing"
	"time"

	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/recipes/internal/job"
	"github.com/zooctl/zooctl/recipes/queue"
)

// TestRetryScorecard checks the retry policy against conflicting goals: a broken worker must kill few items, and
// ordinary failures must not slow a batch down. A change to the policy has to meet all targets together.
func TestRetryScorecard(t *testing.T) {
	testkind.Slow(t)
	testkind.Unix(t, "queue workers")
	t.Parallel()

	for _, row := range scorecard {
		for _, kind := range []string{"queue", "pool"} {
			if row.only != "" && row.only != kind {
				continue
			}
			t.Run(row.name+"/"+kind, func(t *testing.T) {
				sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
					w.AllowBursts = true // a broken worker fails hundreds of items in a few seconds
					b := &batch{t: t, ctx: ctx, w: w, isQueue: kind == "queue", tries: cmp.Or(row.tries, queue.DefaultTries)}
					if b.isQueue {
						createZnodes(ctx, w, nil, "/q/entries")
					}
					row.run(b)
				})
			})
		}
	}
}

var scorecard = []struct {
	name  string
	only  string // "queue" or "pool", unless the row applies to both
	tries int
	run   func(*batch)
}{
	// Broken workers kill few items.
	{name: "healthy worker restarts", run: func(b *batch) {
		k := b.start(2, healthy(1))
		b.start(2, broken)
		b.push(0, 80)

		b.until("the broken worker is known", func() bool { return b.done.Load() >= 20 && b.backoffReports.Load() > 0 })
		close(k.stop)
		b.until("the healthy worker has exited", k.Done)

		b.sleep(25)
		b.atMost("dead", b.dead(), 5)
	}},
	{name: "healthy worker has a streak of failures", run: func(b *batch) {
		runs := 0
		k := b.start(1, func(int) (float64, int) {
			switch runs++; runs {
			case 13, 14, 15:
				return 0, 1
			case 16:
				return 28, 0
			}
			return 1, 0
		})
		b.startSeveral(2, 1, broken)
		b.push(0, 50)

		b.until("the long job has started", func() bool { return k.starts.Load() >= 16 })
		b.sleep(25)
		b.atMost("dead", b.dead(), 5)
	}},
	{name: "healthy worker is stopping", only: "queue", run: func(b *batch) {
		close(b.startBusy(40, healthy(0)).stop)
		b.start(2, broken)
		b.push(0, 30)
		b.sleep(25)
		b.atMost("dead", b.dead(), 2)
	}},
	{name: "rare items need the busy large host", run: rareItems(2)},
	{name: "rare items have one try for each host", run: rareItems(4)},
	{name: "flaky items beside a broken worker", tries: 2, run: func(b *batch) {
		b.start(2, failsOnce(0.5, func(i int) bool { return i < 100 && i%4 == 0 }))
		b.start(2, broken)
		b.push(100, 116)

		b.until("the broken worker is known", func() bool { return b.done.Load()+b.dead() >= 16 && b.backoffReports.Load() > 0 })
		b.push(0, 60)
		b.finish(76)

		b.atMost("dead", b.dead(), 4)
	}},
	{name: "hosts fail half of their jobs", run: func(b *batch) {
		b.start(2, healthy(1))
		b.startSeveral(2, 2, fails(0.3, func(int) bool { return b.w.Chance(0.5) }))
		b.push(0, 120)
		b.finish(120)
		b.atMost("dead", b.dead(), 2)
	}},
	{name: "five broken workers", run: fiveBrokenWorkers},
	{name: "five broken workers and two tries", tries: 2, run: fiveBrokenWorkers},
	{name: "backlog with one try", only: "queue", tries: 1, run: func(b *batch) {
		b.push(0, 5000)
		b.start(4, healthy(1))
		b.start(4, broken)

		b.sleep(60)
		b.atMost("dead", b.dead(), 50)
	}},

	// Broken workers cause little load.
	{name: "backlog with two tries", tries: 2, run: largeBacklog},
	{name: "backlog with five tries", run: largeBacklog},
	{name: "backlog with 1000 tries", tries: 1000, run: largeBacklog},
	{name: "steady state", only: "queue", run: func(b *batch) {
		b.push(0, 800)
		b.start(2, healthy(2))
		b.start(4, broken)

		b.sleep(90)
		load := b.loadDuring(30)
		b.atMost("requests in 30 s", int64(load.Requests+load.Heartbeats+load.Pings), 500)
	}},

	// Healthy workers raise no false alarms.
	{name: "bad items", run: func(b *batch) {
		b.startSeveral(2, 1, fails(0, func(i int) bool { return i < 100 }))
		b.push(100, 104)
		b.finish(4)

		b.push(0, 3)
		b.finish(7)
		b.sleep(15)

		b.atMost("failing workers", b.backoffReports.Load(), 0)
	}},
	{name: "cron job succeeds on retry", run: func(b *batch) {
		b.untilEmpty = true
		b.push(0, 8)
		b.until("the worker has exited", b.start(1, failsOnce(0, func(i int) bool { return i < 3 })).Done)
		b.atMost("messages", b.messages.Load(), 0)
	}},
	{name: "burst of bad items on one worker", tries: 1, run: burstOfBadItems(1)},
	{name: "burst of bad items on two workers", tries: 1, run: burstOfBadItems(2)},

	// Ordinary failures cost little time.
	{name: "unequal workers", run: func(b *batch) {
		c := failsOnce(3, func(i int) bool { return i%3 == 0 })
		b.start(8, c)
		b.start(1, c)
		b.push(0, 60)
		b.atMost("seconds", b.finish(60), 45)
	}},
	{name: "retry beside a stopping worker", tries: 2, run: func(b *batch) {
		close(b.startBusy(50, healthy(0)).stop)
		b.start(4, failsOnce(0, func(int) bool { return true }))
		b.push(0, 1)
		b.atMost("seconds", b.finish(1), 3)
	}},
	{name: "slow bad items beside a busy worker", only: "queue", tries: 1, run: func(b *batch) {
		b.startBusy(60, healthy(0))
		b.start(1, fails(1, func(i int) bool { return i < 12 }))
		b.push(0, 20)
		b.atMost("seconds", b.finish(20), 23)
	}},
	{name: "quick bad items beside a busy worker", only: "queue", tries: 1, run: func(b *batch) {
		b.startBusy(60, healthy(0))
		b.start(1, fails(0, func(i int) bool { return i%30 != 29 })) // each series is one failure short of a pause
		b.push(0, 60)
		b.atMost("seconds", b.finish(60), 5)
	}},
	{name: "outage of eight seconds", run: func(b *batch) {
		end := time.Now().Add(8300 * time.Millisecond) // the workers need 300 ms to start
		b.startSeveral(3, 2, func(int) (float64, int) {
			if time.Now().Before(end) {
				return 0, 1
			}
			return 1, 0
		})

		b.push(0, 30)
		b.finish(30)
		b.atMost("dead", b.dead(), 0)
	}},
	{name: "drain with bad items and a broken worker", run: func(b *batch) {
		b.untilEmpty = true
		b.push(0, 24)
		b.startSeveral(2, 1, fails(1, func(i int) bool { return i%6 == 5 }))
		b.start(1, broken)

		b.atMost("seconds", b.until("all workers have exited", func() bool {
			return !slices.ContainsFunc(b.workers, func(k *batchWorker) bool { return !k.Done() })
		}), 45)
	}},
	{name: "tail of bad items waits for the busy worker", run: func(b *batch) { // the price of surviving five broken workers
		b.startBusy(45, broken)
		b.startSeveral(5, 1, broken)
		b.push(0, 6)
		b.atMost("seconds", b.until("the bad items are dead", func() bool { return b.dead() == 6 }), 60)
	}},
	{name: "postponed five times", only: "pool", run: func(b *batch) {
		b.start(1, func(int) (float64, int) {
			if b.failed.Load() < 5 {
				return 0, job.CodeRetryLater
			}
			return 0, 0
		})
		b.push(0, 1)
		b.atMost("seconds", b.finish(1), 12)
	}},

	// A pool's prefetch keeps its workers busy.
	{name: "slow link and instant jobs", only: "pool", run: slowLink(0, 394)},
	{name: "slow link and short jobs", only: "pool", run: slowLink(0.2, 153)},
	{name: "frozen dispatcher", only: "pool", run: func(b *batch) {
		dispatcher, k := b.start(1, healthy(1)), b.start(4, healthy(1))
		b.push(0, 100)
		b.sleep(6)

		before := k.starts.Load()
		dispatcher.Stall(5 * time.Second)
		b.sleep(4)
		b.atLeast("starts", k.starts.Load()-before, 3)
	}},
}

func rareItems(smallHosts int) func(*batch) {
	return func(b *batch) {
		b.startBusy(35, healthy(0))
		b.startSeveral(smallHosts, 1, fails(0.7, func(i int) bool { return i%8 == 4 && i <= 44 }))
		b.push(0, 70)
		b.finish(71)
		b.atMost("dead", b.dead(), 0)
	}
}

func fiveBrokenWorkers(b *batch) {
	b.startSeveral(2, 1, healthy(20))
	b.startSeveral(5, 1, broken)
	b.push(0, 20)
	b.sleep(45)
	b.atMost("dead", b.dead(), 3)
}

func largeBacklog(b *batch) {
	b.push(0, 5000)
	b.start(4, healthy(1))
	b.start(4, broken)

	b.sleep(30)
	early := b.failed.Load()
	load := b.loadDuring(30)

	b.atMost("failures in seconds 30 to 60", b.failed.Load()-early, 5)
	b.atMost("writes in seconds 30 to 60", int64(load.Writes+load.Heartbeats), 350)
	b.atLeast("done", b.done.Load(), 200)
	b.atMost("dead", b.dead(), 0)
}

func burstOfBadItems(workers int) func(*batch) {
	return func(b *batch) {
		for range workers {
			b.start(2, fails(0, func(i int) bool { return i < 140 })).AddLatency(20 * time.Millisecond)
		}
		b.push(0, 150)
		b.atMost("seconds", b.finish(150), 20)
		b.atMost("failing workers", b.backoffReports.Load(), 0)
	}
}

func slowLink(seconds float64, wantDone int64) func(*batch) {
	return func(b *batch) {
		b.start(4, healthy(seconds)).AddLatency(30 * time.Millisecond)
		b.push(0, 1500)
		b.sleep(12)
		b.atLeast("done in 12 s", b.done.Load(), wantDone)
	}
}

func broken(int) (seconds float64, code int) { return 0, 1 }

func healthy(seconds float64) command {
	return func(int) (float64, int) { return seconds, 0 }
}

// fails returns a command that fails for the matching items.
func fails(seconds float64, matches func(item int) bool) command {
	return func(item int) (float64, int) {
		if matches(item) {
			return seconds, 1
		}
		return seconds, 0
	}
}

// failsOnce is like fails, but only the command's first run of an item fails.
func failsOnce(seconds float64, matches func(item int) bool) command {
	runs := map[int]int{}
	return fails(seconds, func(item int) bool {
		runs[item]++
		return runs[item] == 1 && matches(item)
	})
}
