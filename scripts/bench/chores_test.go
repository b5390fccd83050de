package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestChoreTableComparesEachRunWithZkCli(t *testing.T) {
	got := choreTable([]choreResult{{chore: chores()[0], zkCliTime: 10, zooctlTimes: []float64{0.5, 0.25, 1}}})
	assert.Contains(t, got, "| read the values | `get '/p/job-*'` | 500 ms | 10000 ms | **20** (10–40) |\n", "chore table")
}

func TestZkCliDoesEachChoreOnEveryZnodeInOneProcess(t *testing.T) {
	for _, c := range chores() {
		script := c.zkCliCommand("zkCli.sh", "127.0.0.1:2181", "/p").stdin
		assert.Equal(t, choreZnodes, strings.Count(script, " /p/job-"), "%s: commands for children of /p", c.title)
	}
}
