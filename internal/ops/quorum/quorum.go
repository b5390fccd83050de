// Package quorum calculates quorums as Apache ZooKeeper does, even if the state of some servers is unknown.
// It also determines whether member addresses refer to the same host.
package quorum

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// Set is a set of server ids.
type Set map[int64]bool

// Quorum is a quorum configuration. Without groups, a commit needs a majority of the voters. With groups
// (hierarchical quorums), it needs more than half of the weight in more than half of the groups.
type Quorum struct {
	Voters  []int64
	Groups  map[int64][]int64 // the servers of each group
	Weights map[int64]int64   // vote weight by server ID; the default is 1
}

// ParseGroups reads the lines group.N=ID:ID… and weight.ID=N of /zookeeper/config. It leaves Voters empty.
func ParseGroups(config string) Quorum {
	q := Quorum{Groups: make(map[int64][]int64), Weights: make(map[int64]int64)}
	for line := range strings.Lines(config) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		kind, number, _ := strings.Cut(key, ".")
		n, err := strconv.ParseInt(number, 10, 64)
		if err != nil {
			continue
		}

		for text := range strings.SplitSeq(value, ":") {
			v, err := strconv.ParseInt(text, 10, 64)
			switch {
			case err != nil:
			case kind == "group":
				q.Groups[n] = append(q.Groups[n], v)
			case kind == "weight":
				q.Weights[n] = v
			}
		}
	}

	for _, ids := range q.Groups {
		slices.Sort(ids)
	}
	return q
}

// Weighted reports whether q uses hierarchical groups and weights instead of a simple majority.
func (q Quorum) Weighted() bool { return len(q.Groups) > 0 }

// Weight returns the weight of a server's vote.
func (q Quorum) Weight(id int64) int64 {
	if weight, ok := q.Weights[id]; ok && q.Weighted() {
		return weight
	}
	if slices.Contains(q.Voters, id) {
		return 1
	}
	return 0
}

// Count returns the number of voters in a set.
func (q Quorum) Count(up Set) int {
	n := 0
	for _, id := range q.Voters {
		if up[id] {
			n++
		}
	}
	return n
}

// Holds reports whether the servers in up form a quorum.
func (q Quorum) Holds(up Set) bool { return q.Spare(up) >= 0 }

// Spare returns how many arbitrary servers in up can fail without losing the quorum. It returns -1 if up is
// not a quorum.
func (q Quorum) Spare(up Set) int {
	groups := q.Groups
	if !q.Weighted() {
		groups = map[int64][]int64{0: q.Voters}
	}

	counted := 0
	var costs []int
	for _, ids := range groups {
		cost, hasWeight := q.failuresToLoseMajority(ids, up)
		if hasWeight { // Apache ZooKeeper ignores a group of weight 0
			counted++
			costs = append(costs, cost)
		}
	}

	slices.Sort(costs)
	losses := 0
	// The worst case disables the groups that need the fewest failures, until the rest are not a majority.
	for _, cost := range costs[:counted-counted/2] {
		losses += cost
	}
	return losses - 1
}

// failuresToLoseMajority returns the smallest number of failures among up that leaves a group with at most
// half of its weight. hasWeight reports whether the group's total weight is non-zero.
func (q Quorum) failuresToLoseMajority(group []int64, up Set) (losses int, hasWeight bool) {
	var total, present int64
	var weights []int64
	for _, id := range group {
		weight := q.Weight(id)
		total += weight
		if up[id] && slices.Contains(q.Voters, id) {
			present += weight
			weights = append(weights, weight)
		}
	}

	slices.SortFunc(weights, func(a, b int64) int { return cmp.Compare(b, a) })
	for losses < len(weights) && present > total/2 {
		present -= weights[losses]
		losses++
	}
	return losses, total != 0
}
