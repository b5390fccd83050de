//go:build linux || darwin

package costtest

import "github.com/zooctl/zooctl/recipes"

// The modes of a Go function.
var (
	anyConn     = []mode{sessions, oneConn}
	ownSessions = []mode{sessions}
	sharedConn  = []mode{oneConn}
)

// The modes of a command.
var (
	anyStreams  = []mode{script, terminal, xargs}
	noTerminal  = []mode{script}
	anyTerminal = []mode{terminal, xargs}
	unattended  = []mode{script, xargs}
	typed       = []mode{terminal}
)

// The reasons why a budget grows with the fleet.
const (
	holdersTakeTurns       = "only one client can hold the lock at a time"
	positionIsPolled       = "every waiter that shows its position lists the wait queue again after a change"
	permitsPassInLine      = "only the first waiter tries for a permit, so waiters start one at a time"
	readsShareConn         = "the members' bulk reads share the reply budget of the Conn"
	writersCollide         = "only one compare-and-set succeeds in each round, and the others start again"
	addsTakeTurns          = "the goroutines take turns, and each needs the result of its own read"
	consumersCollide       = "consumers that start together try the same entries before they spread out"
	dispatcherReadsWorkers = "a new dispatcher reads each worker and its assignments"
	membersAreListed       = "every member rereads the list of members, although only a few keys move"
)

// Each cost is {clients, requests in an idle minute, requests after the event, round trips}. The requests are those of
// the whole fleet.
//
// A budget is about a tenth, or one round trip, above the count. The idle budgets of queues are exact, and so are
// the round trips for one item in Consumer.Next. Latch waiters poll at random times, and colliding consumers pick
// random entries, so their budgets have more room.
var table = []row{
	// Locks, semaphores and elections
	{"Acquire, free lock", onSignal(useOwnLock), allUseOwnZnodes, []budget{
		{ownSessions, []cost{{4, 0, 40, 5}, {32, 0, 300, 5}}, ""},
		{sharedConn, []cost{{4, 0, 28, 5}, {32, 0, 190, 5}}, ""},
	}},
	{"Acquire, contended lock", onSignal(useCommonLock), allUseZnode, []budget{
		{ownSessions, []cost{{4, 0, 45, 17}, {32, 0, 330, 150}}, holdersTakeTurns},
		{sharedConn, []cost{{4, 0, 30, 11}, {32, 0, 230, 75}}, holdersTakeTurns},
	}},
	{"Acquire, hand-over", calls(holdLock(recipes.Writer)), lockIsHandedOver, []budget{
		{anyConn, []cost{{4, 110, 6, 4}, {32, 140, 4, 4}}, ""},
	}},
	{"Acquire, readers", calls(holdLock(recipes.Reader)), writerYieldsToReaders, []budget{
		{anyConn, []cost{{4, 140, 12, 5}, {32, 1100, 80, 5}}, ""},
	}},
	{"lock run, hand-over", startsJob("lock run /r --no-guard"), lockIsHandedOver, []budget{
		{unattended, []cost{{4, 110, 6, 4}, {32, 140, 4, 4}}, ""},
		{typed, []cost{{4, 230, 16, 4}, {32, 1200, 40, 4}}, positionIsPolled},
	}},
	{"lock run, verbose", startsJob("lock run /r --no-guard --verbose"), lockIsHandedOver, []budget{
		{anyStreams, []cost{{4, 230, 16, 4}, {32, 1200, 40, 4}}, positionIsPolled},
	}},
	{"lock run, readers", startsJob("lock run /r --no-guard --shared"), writerYieldsToReaders, []budget{
		{unattended, []cost{{4, 140, 12, 5}, {32, 1100, 80, 5}}, ""},
		{typed, []cost{{4, 270, 12, 5}, {32, 2200, 85, 5}}, ""},
	}},
	{"AcquirePermit, free permit", onSignal(usePermit), allUseSemaphore, []budget{
		{anyConn, []cost{{4, 0, 50, 6}, {32, 0, 370, 6}}, ""},
	}},
	{"AcquirePermit, one permit", calls(holdPermit), onePermitIsFreed, []budget{
		{anyConn, []cost{{4, 140, 16, 5}, {32, 400, 13, 5}}, ""},
	}},
	{"AcquirePermit, all permits", calls(holdPermit), allPermitsAreFreed, []budget{
		{ownSessions, []cost{{4, 140, 30, 16}, {32, 400, 245, 108}, {100, 480, 780, 320}}, permitsPassInLine},
		{sharedConn, []cost{{4, 140, 29, 14}, {32, 400, 230, 110}}, permitsPassInLine},
	}},
	{"semaphore run", startsJob("semaphore run /r --no-guard --permits $N"), onePermitIsFreed, []budget{
		{unattended, []cost{{4, 140, 18, 5}, {32, 400, 14, 5}}, ""},
		{typed, []cost{{4, 390, 21, 5}, {32, 2400, 48, 5}}, positionIsPolled},
	}},
	{"semaphore take", exits("semaphore take /r --id $NAME --permits $N"), onePermitIsFreed, []budget{
		{anyStreams, []cost{{4, 230, 20, 9}, {32, 1150, 20, 9}}, ""},
	}},
	{"election.Run", calls(lead), leaderLeaves, []budget{
		{anyConn, []cost{{4, 140, 8, 4}, {32, 370, 5, 4}}, ""},
	}},
	{"election.Follow", followLeader, leaderIsReplaced, []budget{
		{ownSessions, []cost{{4, 14, 6, 2}, {32, 110, 40, 2}}, ""},
	}},
	{"elect run", startsJob("elect run /r --no-guard"), leaderLeaves, []budget{
		{unattended, []cost{{4, 140, 10, 4}, {32, 370, 6, 4}}, ""},
		{typed, []cost{{4, 270, 20, 4}, {32, 1400, 45, 4}}, positionIsPolled},
	}},
	{"elect watch", prints("elect watch /r"), leaderIsReplaced, []budget{
		{anyStreams, []cost{{4, 14, 6, 2}, {32, 110, 40, 2}}, ""},
	}},
	{"elect resign", exits("elect resign /r"), leaderIsReplaced, []budget{
		{anyStreams, []cost{{4, 5, 11, 3}, {32, 40, 75, 3}}, ""},
	}},

	// Barriers
	{"barrier.Pass", calls(passGate), gateOpens, []budget{
		{anyConn, []cost{{4, 5, 0, 0}, {32, 40, 0, 0}}, ""},
	}},
	{"barrier.PassLatch", calls(passLatch), latchOpens, []budget{
		{anyConn, []cost{{4, 60, 12, 5}, {32, 450, 68, 5}}, ""},
	}},
	{"Meeting.Join", calls(meet), lastClientArrives, []budget{
		{anyConn, []cost{{4, 7, 12, 6}, {32, 70, 45, 6}}, ""},
	}},
	{"barrier.Enter", calls(enterBarrier), lastClientArrives, []budget{
		{anyConn, []cost{{4, 7, 16, 12}, {32, 70, 50, 12}}, ""},
	}},
	{"Member.Leave", calls(leaveBarrier), allAtOnce, []budget{
		{anyConn, []cost{{4, 8, 23, 7}, {32, 40, 190, 7}}, ""},
	}},
	{"Member.Run, halting round", onSignal(runHaltingRound), allUseZnode, []budget{
		{ownSessions, []cost{{4, 0, 170, 35}, {32, 0, 1500, 40}}, ""},
		{sharedConn, []cost{{4, 0, 160, 35}, {32, 0, 1400, 55}, {200, 0, 9500, 110}}, readsShareConn},
	}},
	{"barrier wait", exits("barrier wait /r"), gateOpens, []budget{
		{noTerminal, []cost{{4, 5, 6, 2}, {32, 40, 40, 2}}, ""},
		{anyTerminal, []cost{{4, 260, 12, 2}, {32, 2100, 95, 2}}, ""},
	}},
	{"latch wait", exits("latch wait /r"), latchOpens, []budget{
		{noTerminal, []cost{{4, 60, 16, 5}, {32, 450, 100, 5}}, ""},
		{anyTerminal, []cost{{4, 300, 16, 5}, {32, 2400, 100, 5}}, ""},
	}},
	{"barrier enter", exits("barrier enter /r -n $N"), lastClientArrives, []budget{
		{noTerminal, []cost{{4, 7, 16, 7}, {32, 70, 85, 7}}, ""},
		{anyTerminal, []cost{{4, 200, 16, 7}, {32, 2100, 150, 7}}, ""},
	}},
	{"barrier run, start", startsJob("barrier run /r -n $N"), lastClientArrives, []budget{
		{noTerminal, []cost{{4, 7, 21, 15}, {32, 70, 85, 15}}, ""},
		{anyTerminal, []cost{{4, 200, 35, 15}, {32, 2100, 400, 15}}, ""},
	}},
	{"barrier run, end", exits("barrier run /r -n $N -- true"), allJobsFinish, []budget{
		{anyStreams, []cost{{4, 140, 28, 8}, {32, 1100, 230, 8}}, ""},
	}},

	// Counters and groups
	{"Counter.Add", onSignal(addToCounter), allUseCounter, []budget{
		{ownSessions, []cost{{4, 0, 24, 9}, {32, 0, 1300, 75}}, writersCollide},
		{sharedConn, []cost{{4, 0, 12, 9}, {32, 0, 70, 45}, {50, 0, 110, 70}}, addsTakeTurns},
	}},
	{"counter.Next", onSignal(drawNumber), allUseZnode, []budget{
		{anyConn, []cost{{4, 0, 11, 3}, {32, 0, 75, 3}}, ""},
	}},
	{"Member.Stay", calls(joinGroup), allUseZnode, []budget{
		{anyConn, []cost{{4, 0, 15, 3}, {32, 0, 120, 3}}, ""},
	}},
	{"group.Gather", calls(gatherGroup), childIsCreated, []budget{
		{anyConn, []cost{{4, 5, 6, 2}, {32, 40, 40, 2}}, ""},
	}},
	{"group.Follow", followGroup, childIsCreated, []budget{
		{ownSessions, []cost{{4, 14, 6, 2}, {32, 110, 40, 2}}, ""},
	}},
	{"group.Watch", calls(watchGroup), childIsCreated, []budget{
		{anyConn, []cost{{4, 14, 6, 2}, {32, 110, 40, 2}}, ""},
	}},
	{"group wait", exits("group wait /r"), childIsCreated, []budget{
		{noTerminal, []cost{{4, 5, 11, 3}, {32, 40, 75, 3}}, ""},
		{anyTerminal, []cost{{4, 260, 16, 3}, {32, 2100, 130, 3}}, ""},
	}},
	{"group watch", prints("group watch /r"), childIsCreated, []budget{
		{anyStreams, []cost{{4, 14, 6, 2}, {32, 110, 40, 2}}, ""},
	}},

	// Queues
	{"Queue.Push", onSignal(push), allUseQueue, []budget{
		{anyConn, []cost{{4, 0, 20, 3}, {32, 0, 150, 4}}, ""},
	}},
	{"Queue.Push, steady", onSignal(pushTenTimes), allUseQueue, []budget{
		{ownSessions, []cost{{4, 0, 100, 12}, {32, 0, 780, 12}}, ""},
		{sharedConn, []cost{{4, 0, 100, 12}, {100, 0, 2600, 12}}, ""},
	}},
	{"Consumer.Next, backlog", onSignal(consumeItem), allUseQueue, []budget{
		{ownSessions, []cost{{4, 0, 100, 14}, {32, 0, 800, 30}}, consumersCollide},
		{sharedConn, []cost{{4, 0, 40, 4}, {32, 0, 300, 5}}, ""},
	}},
	{"Consumer.Next, long backlog", onSignal(consumeTenItems), eachHasTenItems, []budget{
		{sharedConn, []cost{{4, 0, 200, 23}, {100, 0, 5900, 34}}, ""},
	}},
	{"Consumer.Next, one item", calls(awaitItem), oneItemIsPushed, []budget{
		{anyConn, []cost{{4, 58, 24, 3}, {32, 325, 35, 3}}, ""},
	}},
	{"Consumer.Next, long line", calls(awaitItem), oneItemWakesTheFront, []budget{
		{ownSessions, []cost{{60, 458, 24, 4}}, ""},
	}},
	{"Consumer.Next, burst", calls(awaitItem), burstIsPushed, []budget{
		{anyConn, []cost{{4, 58, 50, 15}, {32, 325, 380, 15}}, ""},
	}},
	{"Queue.Work, one item", calls(workOnQueue), oneItemIsPushed, []budget{
		{anyConn, []cost{{4, 58, 28, 7}, {32, 324, 35, 7}}, ""},
	}},
	{"Queue.Work, burst", calls(workOnQueue), burstIsPushed, []budget{
		{anyConn, []cost{{4, 58, 65, 15}, {32, 324, 490, 15}}, ""},
	}},
	{"Queue.Work, paused", calls(workOnQueueOnceHealthy), hostsRecoverWithOneItem, []budget{
		{ownSessions, []cost{{4, 0, 95, 6}, {32, 0, 740, 6}}, allWorkersResume},
	}},
	{"Queue.Work, paused until empty", calls(awaitDrainWhilePaused), backlogIsDrained, []budget{
		{ownSessions, []cost{{4, 36, 35, 135}, {32, 288, 282, 135}}, ""},
	}},
	{"queue work, one item", startsJob("queue work /r"), oneItemIsPushed, []budget{
		{anyStreams, []cost{{4, 58, 28, 7}, {32, 323, 40, 7}}, ""},
	}},
	{"queue work, burst", startsJob("queue work /r"), burstIsPushed, []budget{
		{noTerminal, []cost{{4, 58, 65, 15}, {32, 323, 490, 15}, {100, 632, 1500, 20}}, ""},
		{anyTerminal, []cost{{4, 58, 65, 15}, {32, 323, 490, 15}}, ""},
	}},
	{"queue work, four slots", startsJob("queue work /r -j 4"), burstFillsFourSlots, []budget{
		{noTerminal, []cost{{4, 58, 140, 15}, {32, 323, 1100, 15}}, ""},
	}},
	{"queue work, killed worker", startsJob("queue work /r"), queueWorkerIsKilled, []budget{
		{noTerminal, []cost{{4, 106, 65, 15}, {32, 552, 480, 15}}, ""},
	}},
	{"queue pop", exits("queue pop /r -w 1h"), burstIsPushed, []budget{
		{noTerminal, []cost{{4, 58, 60, 15}, {32, 325, 450, 15}}, ""},
		{anyTerminal, []cost{{4, 286, 65, 15}, {32, 2152, 480, 15}}, ""},
	}},
	{"queue pop, all items", runsOnSignal("queue pop /r --all"), queueHasThousandItems, []budget{
		{noTerminal, []cost{{1, 0, 2200, 40}}, ""},
	}},
	{"queue push", exits("queue push /r item -w 1h"), consumersMakeRoom, []budget{
		{anyStreams, []cost{{4, 225, 36, 32}, {32, 1800, 285, 32}}, ""},
	}},

	// Pools and shards
	{"pool.Submit", onSignal(submitTask), allUsePool, []budget{
		{anyConn, []cost{{4, 0, 29, 3}, {32, 0, 230, 3}}, ""},
	}},
	{"pool.Work, one task", calls(workInPool), oneTaskIsSubmitted, []budget{
		{anyConn, []cost{{4, 130, 18, 10}, {32, 310, 15, 10}}, ""},
	}},
	{"pool.Work, burst", calls(workInPool), burstIsSubmitted, []budget{
		{anyConn, []cost{{4, 130, 45, 10}, {32, 310, 270, 13}}, ""},
	}},
	{"pool.Work, killed dispatcher", calls(workInPool), dispatcherIsKilled, []budget{
		{anyConn, []cost{{4, 120, 35, 13}, {32, 245, 100, 13}}, dispatcherReadsWorkers},
	}},
	{"pool.Work, paused", calls(workInPoolOnceHealthy), hostsRecoverWithOneTask, []budget{
		{ownSessions, []cost{{4, 130, 36, 12}, {32, 310, 160, 12}}, allWorkersResume},
	}},
	{"pool.Wait", calls(awaitTasks), lastTaskFinishes, []budget{
		{anyConn, []cost{{4, 5, 22, 6}, {32, 40, 160, 7}}, ""},
	}},
	{"shard.Join", calls(joinShard), shardMemberLeaves, []budget{
		{ownSessions, []cost{{4, 140, 20, 4}, {32, 1100, 60, 4}}, membersAreListed},
		{sharedConn, []cost{{4, 35, 20, 4}, {32, 35, 60, 4}}, membersAreListed},
	}},
	{"pool worker", startsJob("pool worker /r --name $NAME"), burstIsSubmitted, []budget{
		{anyStreams, []cost{{4, 130, 45, 10}, {32, 310, 270, 12}}, ""},
	}},
	{"pool wait", exits("pool wait /r"), lastTaskFinishes, []budget{
		{noTerminal, []cost{{4, 180, 27, 6}, {32, 1500, 200, 6}}, ""},
		{anyTerminal, []cost{{4, 2700, 120, 6}, {32, 22000, 870, 6}}, ""},
	}},
	{"pool cancel, all tasks", runsOnSignal("pool cancel /r --all"), poolHasThousandTasks, []budget{
		{noTerminal, []cost{{1, 0, 2250, 19}}, ""},
	}},
	{"pool drain", exits("pool drain /r"), lastTaskFinishes, []budget{
		{anyStreams, []cost{{4, 5, 11, 3}, {32, 40, 75, 3}}, ""},
	}},
	{"pool shard", startsJob("pool shard /r $KEYS --name $NAME"), shardMemberLeaves, []budget{
		{anyStreams, []cost{{4, 140, 20, 4}, {32, 1100, 60, 4}}, membersAreListed},
	}},

	// Inspection
	{"status, 1,000 locks", runsOnSignal("status /r"), thousandRecipes(heldLock), []budget{
		{noTerminal, []cost{{1, 0, 4400, 32}}, ""},
	}},
	{"status, 1,000 queues", runsOnSignal("status /r"), thousandRecipes(waitingQueue), []budget{
		{noTerminal, []cost{{1, 0, 4400, 32}}, ""},
	}},
	{"status, metrics of 1,000 busy queues", runsOnSignal("status /r -o prometheus"), thousandRecipes(busyQueue), []budget{
		{noTerminal, []cost{{1, 0, 13200, 50}}, ""},
	}},

	// Subtrees
	{"backup.Import, 10,000 new znodes", onSignal(importZnodes), allAtOnce, []budget{
		{ownSessions, []cost{{1, 0, 1120, 25}}, ""},
	}},
	{"export, nested", runsOnSignal("export /r $DIR.json"), nestedSubtree, []budget{
		{noTerminal, []cost{{1, 0, 3800, 31}}, ""},
	}},
	{"export, nested, beside a writer", runsOnSignal("export /r $DIR.json"), nestedSubtreeBesideWriter, []budget{
		{noTerminal, []cost{{1, 0, 6100, 69}}, ""},
	}},
	{"mv, nested", runsOnSignal("mv /r /moved"), nestedSubtree, []budget{
		{noTerminal, []cost{{1, 0, 10200, 62}}, ""},
	}},

	// Watches
	{"watch.Value", calls(watchValue), childIsCreated, []budget{
		{anyConn, []cost{{4, 6, 6, 2}, {32, 40, 40, 2}}, ""},
	}},
	{"wait", exits("wait /r/news"), childIsCreated, []budget{
		{anyStreams, []cost{{4, 14, 11, 3}, {32, 110, 75, 3}}, ""},
	}},
	{"watch", prints("watch /r -r"), childIsCreated, []budget{
		{anyStreams, []cost{{4, 14, 6, 2}, {32, 110, 40, 2}}, ""},
	}},
	{"watch, with a job", startsShortJob("watch /r -r"), childIsCreated, []budget{
		{anyStreams, []cost{{4, 14, 6, 2}, {32, 110, 40, 2}}, ""},
	}},
	{"watch, of a busy parent", prints("watch /r -r"), parentKeepsBeingRecreated, []budget{
		{noTerminal, []cost{{4, 14, 630, 31}, {32, 110, 5050, 31}}, ""},
	}},
	{"watch, on old servers", prints("watch /r -r"), writesFollowARepairOnOldServers, []budget{
		{noTerminal, []cost{{4, 0, 190, 410}}, ""},
	}},
	{"mirror", startsShortJob("mirror /r $DIR"), childIsCreated, []budget{
		{anyStreams, []cost{{4, 14, 6, 2}, {32, 110, 40, 2}}, ""},
	}},
}
