package quorum

import (
	"maps"
	"slices"
	"strconv"
)

// Answer is a three-valued result: yes, no, or unknown.
type Answer int

// Values of Answer.
const (
	CannotTell Answer = iota
	Yes
	No
)

// Range holds the inclusive bounds of a number that may not be known exactly.
type Range struct{ Min, Max int }

// Exact returns the number, if the bounds are equal.
func (r Range) Exact() (n int, known bool) { return r.Min, r.Min == r.Max }

// String formats r as "2" or "1 to 3".
func (r Range) String() string {
	if r.Min == r.Max {
		return strconv.Itoa(r.Min)
	}
	return strconv.Itoa(r.Min) + " to " + strconv.Itoa(r.Max)
}

// Census records what is known about which members of an ensemble are up. The ensemble must have just
// committed a write, so the live members form a quorum. The methods enumerate every set of live members that
// fits these facts, and give a definite answer only if it is the same for all of them.
type Census struct {
	Quorum

	Members  []int64 // voters and observers
	Up, Down Set     // members in neither set have an unknown state
	Unplaced int     // at least this many members of unknown state are down
	Synced   *Range  // number of live voters as reported by the leader, or nil
	Leaders  Set     // the members that may be the leader
}

// maxUnknown is the largest number of members of unknown state for which all combinations are enumerated.
const maxUnknown = 12

// possibleLiveSets returns every possible set of live members.
//
// The facts can contradict each other, because they are not collected atomically and an unreachable address
// may not belong to any member. In that case the least reliable facts are dropped until some state fits.
func (c Census) possibleLiveSets() []Set {
	var all []Set
	for _, facts := range []Census{
		c,
		{Down: c.Down, Synced: c.Synced},
		{Down: c.Down, Unplaced: c.Unplaced},
		{Down: c.Down},
		{Synced: c.Synced},
		{},
	} {
		facts.Quorum = c.Quorum
		facts.Members = c.Members
		facts.Up = c.Up
		all = facts.consistentStates()
		if len(all) > 0 {
			return all
		}
	}
	return []Set{c.Up}
}

// consistentStates returns the sets of live members that form a quorum and fit all facts in c.
func (c Census) consistentStates() []Set {
	unknown := slices.DeleteFunc(slices.Clone(c.Members), func(id int64) bool { return c.Up[id] || c.Down[id] })
	with := func(isUp func(i int) bool) Set {
		up := make(Set)
		maps.Copy(up, c.Up)
		for i, id := range unknown {
			if isUp(i) {
				up[id] = true
			}
		}
		return up
	}

	if len(unknown) > maxUnknown { // too many to enumerate; use only the worst and best cases
		return []Set{c.Up, with(func(int) bool { return true })}
	}

	var all []Set
	for bits := range 1 << len(unknown) {
		up := with(func(i int) bool { return bits>>i&1 == 1 })
		down := len(unknown) - (len(up) - len(c.Up))
		voters := c.Count(up)
		counted := c.Synced == nil || (c.Synced.Min <= voters && voters <= c.Synced.Max)
		if counted && down >= min(c.Unplaced, len(unknown)) && c.Holds(up) {
			all = append(all, up)
		}
	}
	return all
}

// Outcome describes an ensemble after a hypothetical loss of members.
type Outcome struct {
	Commits Answer // whether writes can still commit
	Elects  Answer // whether the leader is lost, forcing an election
	Left    Range  // voters that are up
	Spare   Range  // number of further arbitrary server failures that can be tolerated
}

// Now returns the outcome if no further member is lost.
func (c Census) Now() Outcome { return c.Lose(nil, false) }

// Lose predicts the outcome if the members in lost fail. If leader is true, the current leader fails too.
func (c Census) Lose(lost Set, leader bool) Outcome {
	var all []Outcome
	for _, up := range c.possibleLiveSets() {
		left := without(up, lost)
		same := c.outcome(left)
		for _, id := range c.possibleLeaders(up) {
			o := same
			if leader {
				o = c.outcome(without(left, Set{id: true}))
			}
			o.Elects = answerFromBool(leader || lost[id])
			all = append(all, o)
		}
	}

	if len(all) == 0 {
		return Outcome{Left: Range{0, len(c.Voters)}, Spare: Range{0, len(c.Voters)}}
	}
	return mergeOutcomes(all)
}

// Under returns the outcome under a different quorum configuration. The members in joining are assumed to be
// up.
func (c Census) Under(next Quorum, joining Set) Outcome {
	var all []Outcome
	for _, up := range c.possibleLiveSets() {
		both := make(Set)
		maps.Copy(both, up)
		maps.Copy(both, joining)
		all = append(all, next.outcome(both))
	}
	return mergeOutcomes(all)
}

// possibleLeaders returns the members of up that could be the current leader. A server of weight 0 is never
// elected.
func (c Census) possibleLeaders(up Set) []int64 {
	able := slices.DeleteFunc(slices.Clone(c.Voters), func(id int64) bool { return !up[id] || c.Weight(id) == 0 })
	likely := slices.DeleteFunc(slices.Clone(able), func(id int64) bool { return !c.Leaders[id] })
	if len(likely) == 0 { // the leader changed while the servers were being queried
		return able
	}
	return likely
}

func (q Quorum) outcome(up Set) Outcome {
	left, spare := q.Count(up), q.Spare(up)
	return Outcome{Commits: answerFromBool(spare >= 0), Left: Range{left, left}, Spare: Range{max(spare, 0), max(spare, 0)}}
}

// mergeOutcomes combines possible outcomes. Answers that disagree become CannotTell, and ranges widen to cover all
// values.
func mergeOutcomes(all []Outcome) Outcome {
	sum := all[0]
	for _, o := range all[1:] {
		if o.Commits != sum.Commits {
			sum.Commits = CannotTell
		}
		if o.Elects != sum.Elects {
			sum.Elects = CannotTell
		}
		sum.Left = Range{min(sum.Left.Min, o.Left.Min), max(sum.Left.Max, o.Left.Max)}
		sum.Spare = Range{min(sum.Spare.Min, o.Spare.Min), max(sum.Spare.Max, o.Spare.Max)}
	}
	return sum
}

func answerFromBool(yes bool) Answer {
	if yes {
		return Yes
	}
	return No
}

func without(up, lost Set) Set {
	left := maps.Clone(up)
	maps.DeleteFunc(left, func(id int64, _ bool) bool { return lost[id] })
	return left
}
