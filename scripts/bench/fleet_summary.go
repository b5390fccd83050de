package main

import (
	"fmt"
	"strings"
)

// fleetSummarySection marks the manual's excerpt of the fleet tables.
const fleetSummarySection = partFleet + ", summary"

// fleetSummary extracts the comparison with kazoo at 200 clients from the results of measureFleets. In those
// results, each kazoo recipe follows the zooctl command that it is compared with.
func fleetSummary(results string) string {
	const title, clients, requests, bytes = 0, 1, 2, 6 // columns
	setup, tables, _ := strings.Cut(results, "\n\n")
	busy, _, _ := strings.Cut(tables, "\n\n")

	var summary strings.Builder
	summary.WriteString(setup + "\n\n| operation | kazoo's recipe | requests | with kazoo | bytes | with kazoo |\n|---|---|---|---|---|---|\n")

	var previous []string
	for line := range strings.SplitSeq(busy, "\n") {
		row := strings.Split(strings.Trim(line, "| "), " | ")
		if len(row) <= bytes || row[clients] != "200" {
			continue
		}
		if recipe, ok := strings.CutPrefix(row[title], "kazoo's "); ok && previous != nil {
			recipe, _, _ = strings.Cut(recipe, ":")
			fmt.Fprintf(&summary, "| %s | %s | %s | %s | %s | %s |\n", previous[title], recipe, previous[requests], row[requests], previous[bytes], row[bytes])
		}
		previous = row
	}
	return summary.String()
}
