// Package costtest checks what the recipes and the waiting commands cost in a fleet. It has only tests.
//
//	go test ./cmd/internal/costtest -run TestCost -v   # prints every count next to its budget
//
// The budgets are in table_test.go. Each row combines a client from clients_test.go, which is a Go function or a
// zooctl command line, with a scenario from scenarios_test.go. The row starts a fleet of such clients in the
// simulator of package simtest, leaves it idle for a minute, and then causes the scenario's event.
//
// The commands run in the test process, with the real flags, status lines and a real terminal. Only their jobs and
// watchdogs are replaced. The tests have their own package, because that replacement and the commands' limit of one
// processor affect the whole process.
//
// # Counting
//
// Every round trip takes the same simulated time, and computation takes none. The time from the event to the last
// reaction is therefore a count of sequential round trips, whatever the load of the machine. A client that sleeps, or
// that notices the event only by polling, is charged for the round trips that would fit into its pause. The event
// itself is free if it comes from outside the fleet.
//
// A multiRead counts as one request for each of its operations. Pings are not counted.
package costtest
