package doctor

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

const (
	examineLock hints.Hint = "`zooctl lock doctor {path}` tells more; the servers never delete the znode, so delete it if no client needs it"
	lockAtOnce  hints.Hint = "take locks in the same order everywhere, or all at once with `zooctl lock run {path} OTHER -- COMMAND`; elections can cause this harmlessly"
	showHolder  hints.Hint = "see whether the holder still works: `zooctl lock ls {path}` names it"
)

const recipeGuide = "ZooKeeper Recipes, Locks"

var lockRules = []Rule{
	{
		ID:        "blocked-lock",
		Severity:  Critical,
		Looks:     "the first znode in the queue of each lock and election",
		condition: "it belongs to no session, and clients wait behind it",
		Source:    recipeGuide + ": a client holds the lock by an ephemeral znode",
		hint:      examineLock,
		checkParent: func(_ *examination, f *parentZnode, _ int64) string {
			if q := &f.queue; q.isShared || q.first == "" || q.firstOwner != 0 || len(q.owners) == 0 {
				return ""
			}
			return fmt.Sprintf("%s clients wait for %s, which no session owns", formatNumber(int64(len(f.queue.owners))), f.queue.first)
		},
	},
	{
		ID:            "lock-cycle",
		Severity:      Warning,
		Looks:         "deadlocks between sessions that hold one lock and wait for another",
		condition:     "they wait for each other",
		Source:        "as a deadlock: no client can continue",
		hint:          lockAtOnce,
		checkEnsemble: func(s *examination, _ int64) []evidence { return s.findDeadlocks() },
	},
	{
		ID:          "long-queue",
		Severity:    Warning,
		Looks:       "the number of clients in each lock's queue",
		condition:   "more than %s",
		limit:       50,
		formatLimit: formatNumber,
		Source:      "a lock serves one client after the other: the last one waits for all",
		Advice:      "hold the lock for less time, or give each part of the work a lock of its own",
		checkParent: func(_ *examination, f *parentZnode, limit int64) string {
			if f.queue.isShared || f.queue.isElection || int64(len(f.queue.owners)) <= limit {
				return ""
			}
			return formatNumber(int64(len(f.queue.owners))) + " clients"
		},
	},
	{
		ID:          "long-held-lock",
		Severity:    Info,
		Looks:       "the age of the holder's znode, for each lock that has waiters",
		condition:   "more than %s",
		limit:       3600,
		formatLimit: formatAge,
		Source:      "few jobs take so long; leaders of elections do",
		hint:        showHolder,
		checkParent: func(s *examination, f *parentZnode, limit int64) string {
			held := int64(s.Now.Sub(f.queue.firstStat.Created()).Seconds())
			if f.queue.isShared || f.queue.isElection || f.queue.firstOwner == 0 || len(f.queue.owners) < 2 || held <= limit {
				return ""
			}
			return fmt.Sprintf("%s is held for %s, and %s clients wait", f.queue.first, formatAge(held), formatNumber(int64(len(f.queue.owners)-1)))
		},
	},
}

// lockQueue summarizes the contenders of a lock or election, which are sequential children of one znode.
type lockQueue struct {
	first      string // name of the contender with the lowest sequence number, or ""
	firstOwner int64  // the session that owns the first znode, or 0
	firstStat  ops.Stat
	owners     map[int64]bool // the sessions in the queue
	isShared   bool           // there may be several holders, as with a semaphore or read locks
	isElection bool           // the znode names identify the queue as an election
}

// add records a sequential child if its name is that of a lock contender.
func (q *lockQueue) add(s *examination, path, name string, stat *ops.Stat) {
	if s.InLine == nil {
		return
	}
	if line, err := s.InLine(path, []string{name}); err != nil || len(line) == 0 {
		return
	}

	mark, _, _ := recipelayout.SplitLockName(name)
	q.isShared = q.isShared || recipelayout.IsPermit(mark) || recipelayout.IsReader(mark)
	q.isElection = q.isElection || recipelayout.IsCandidate(mark)

	if q.first == "" || ops.BySequence(name, q.first) < 0 {
		q.first = name
		q.firstOwner = stat.EphemeralOwner
		q.firstStat = *stat
	}

	if stat.EphemeralOwner != 0 {
		if q.owners == nil {
			q.owners = make(map[int64]bool)
		}
		q.owners[stat.EphemeralOwner] = true
	}
}

// lockWait is an edge in the wait-for graph: a session is waiting for holder to release the lock at path.
type lockWait struct {
	holder int64
	path   string
}

// recordWaits adds an edge from each waiter to the holder in the wait-for graph.
func (q *lockQueue) recordWaits(s *examination, path string) {
	if q.isShared || q.isElection || q.firstOwner == 0 || len(q.owners) < 2 {
		return
	}
	for waiter := range q.owners {
		if waiter != q.firstOwner {
			h := s.ephemeralsOf(waiter)
			h.waits = append(h.waits, lockWait{q.firstOwner, path})
		}
	}
}

// findDeadlocks finds deadlocks by a depth-first search of the sessions' wait-for graph.
func (exam *examination) findDeadlocks() []evidence {
	var all []evidence
	done := make(map[int64]bool)
	var trail []int64
	var taken []lockWait // taken[i] is the edge followed from trail[i]

	var follow func(session int64)
	follow = func(session int64) {
		if i := slices.Index(trail, session); i >= 0 {
			all = append(all, describeCycle(trail[i:], taken[i:]))
			return
		}

		h := exam.sessions[session]
		if done[session] || h == nil {
			return
		}

		trail = append(trail, session)
		for _, w := range h.waits {
			taken = append(taken, w)
			follow(w.holder)
			taken = taken[:len(taken)-1]
		}
		trail = trail[:len(trail)-1]
		done[session] = true
	}

	for _, session := range slices.Sorted(maps.Keys(exam.sessions)) {
		follow(session)
	}
	return all
}

func describeCycle(sessions []int64, waits []lockWait) evidence {
	parts := make([]string, len(sessions))
	paths := make([]string, len(sessions))
	for i, session := range sessions {
		parts[i] = fmt.Sprintf("session 0x%x waits for %s", uint64(session), waits[i].path)
		paths[i] = waits[i].path
	}
	slices.Sort(paths)
	return evidence{subject: paths[0], description: strings.Join(parts, ", ") + ", and each holds what the one before waits for"}
}

// eachSession calls describe for each session and returns the non-empty results as evidence.
func (exam *examination) eachSession(describe func(*sessionEphemerals) string) []evidence {
	var all []evidence
	for _, session := range slices.Sorted(maps.Keys(exam.sessions)) {
		if what := describe(exam.sessions[session]); what != "" {
			all = append(all, evidence{fmt.Sprintf("session 0x%x", uint64(session)), what})
		}
	}
	return all
}
