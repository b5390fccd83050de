// Package simtest is a fault-injecting simulator for the recipes. It runs the real recipes and the real
// client against one embedded server, in one process. Time and the network are simulated, so a run of several
// minutes takes milliseconds.
//
//	go test ./recipes/internal/simtest   # 40 seeds of each scenario; part of 'make test'
//	make soak-recipes SIM_SEEDS=5000     # 5,000 of each, from a new first seed; part of 'make soak'
//
// A seed determines the clients' choices, the faults and the network delays. A failure prints its seed, the
// faults, the last writes, and a command that reproduces it with all requests logged. Reproducing it may take
// several runs, since the seed controls neither Go's scheduler nor backoff jitter.
//
// # Faults
//
// Faults begin in the first 15 seconds. They last from milliseconds to twice the session timeout of 10
// seconds.
//
//   - A request or a reply is lost along with its connection, and new connections are refused for a while.
//   - All of a client's traffic is delayed while its timers keep running.
//   - One client, or every client, cannot connect.
//   - The server expires a session early.
//   - The server deletes empty containers every one to three seconds.
//   - One of the recipe's parent znodes loses a permission for a few seconds.
//   - An operator deletes and recreates part of the recipe.
//
// Some scenarios then lock clients out of the recipe for minutes.
//
// # Kinds of server
//
// The seeds take turns at three kinds of server. The environment variable SIM_SERVER selects one for all seeds.
//
//   - "zookeeper" has all features.
//   - "keeper" imitates ClickHouse Keeper. It has no containers. A session ends with its connection, but keeps its
//     znodes until the timeout.
//   - "3.5" imitates ZooKeeper 3.5, which refuses multiRead and persistent watches, and then closes the connection.
//
// A scenario may exclude a kind only by naming a [Feature] that the kind lacks. A scenario without random faults has
// only one seed, so it meets the other two kinds in the nightly run.
//
// # Scenarios
//
// Each test is one scenario, named after the guarantee that it checks. In every scenario, a client must make
// progress or fail once the faults are over, and must not send more than 1,000 requests in four seconds, apart
// from those that [Process.Excuse] attributes to its work. In half of the runs, clients that update counters, push
// items or submit tasks continue on a new session after an expiry, as the commands do.
//
// To add a scenario, pass a function to [Run]. It starts processes with [World.StartClient] and [World.StartService],
// acts through World.Operator, and reports a violated guarantee with [World.Failf].
//
// # Shared connections
//
// Most scenarios close a session after one use, as a command does, which also deletes whatever a recipe has left
// behind. The scenarios in shared_conn_test.go keep the session, as a service does, and check the rules in the
// documentation of package recipes. Add each new recipe to sharedUses.
//
// # Retry scorecard
//
// TestRetryScorecard runs batches with failing commands, and no other faults. To print its measurements:
//
//	go test ./recipes/internal/simtest -run TestRetryScorecard -v
//
// # Costs
//
// Package costtest uses the simulator to count the requests and round trips of fleets. Add each new recipe to its table.
//
// # Limits
//
//   - There is only one server, so there are no elections or lagging followers. 'make histories' and
//     'make test-default-flags' cover those.
//   - The imitation of Keeper covers its protocol, but not how it stores znodes. 'make test-clickhouse' covers that.
//   - No subprocesses run, so the runner is not covered. Queue and pool workers call Go functions.
//   - A transaction cannot compare a czxid. A client reads it one round trip before its write, and the
//     operator never replaces a znode within that round trip. 'queue pop' relies on a watch instead, for at
//     most a second after its claim, so no connection is stalled across the deletion of a queue.
package simtest
