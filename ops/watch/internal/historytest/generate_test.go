package historytest

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

var awkwardNames = []string{".value", "%2Evalue", "a-b", "lost+found", ".zooctl-files", "é*", recipelayout.Placeholder}

// feature is a group of moves and verbs that a history may use. A move is an action, or one of the sequences in
// [generator.add]. Repeating a move or a verb makes it more likely.
type feature struct{ moves, verbs []string }

var basics = feature{
	moves: []string{"write", "write", "write", "write", "catch-up", "catch-up"},
	verbs: []string{"put", "put", "put", "put", "rm", "renew", "restore"},
}

// extras are each enabled in only a third of the histories (swarm testing), because they can hide each other's
// faults. For example, a reconnect repairs most of a cache.
var extras = []feature{
	{moves: []string{"serve", "serve", "clash", "clash", "relay"}},
	{moves: []string{"cut", "expire"}},
	{moves: []string{"down", "sleep", "outage"}},
	{moves: []string{"stop", "crash"}},
	{moves: []string{"end-owner"}, verbs: []string{"ephemeral", "ephemeral"}},
	{moves: []string{"hide", "reveal", "sleep", "lockout"}, verbs: []string{"hidden"}},
	{moves: []string{"foreign"}},
	{moves: []string{"disaster"}},
}

// generator makes the random choices for one history.
type generator struct {
	*rand.Rand
	feature

	names    []string
	lastPath string
	steps    []step
}

// generate returns the history of a seed.
func generate(seed int) history {
	g := &generator{Rand: rand.New(rand.NewPCG(uint64(seed), 0)), feature: basics, names: []string{"a", "b"}, lastPath: root + "/a"}
	if g.IntN(3) == 0 {
		g.names = append(g.names, g.pick(awkwardNames...))
	}
	for _, extra := range extras {
		if g.IntN(3) == 0 {
			g.moves = slices.Concat(g.moves, extra.moves)
			g.verbs = slices.Concat(g.verbs, extra.verbs)
		}
	}

	g.add("write")
	g.add("write")
	g.add(g.pick("catch-up", "catch-up", "catch-up", "serve"))
	for length := 8 + g.IntN(24); len(g.steps) < length; {
		g.add(g.pick(g.moves...))
	}

	// A storm would exceed the documented patience of a wait.
	follower := g.pick(slices.Sorted(maps.Keys(followers))...)
	if follower == "group-watch" && g.IntN(3) > 0 {
		g.addStorm()
	}

	return history{
		follower: follower,
		chroot:   g.pick("", "parent", "root"),
		debounce: g.pick("", "", "pause", "pause", "settle"),
		steps:    g.steps,
	}
}

// add appends the steps of a move.
func (g *generator) add(move string) {
	switch move {
	case "write":
		var edits []edit
		for range 1 + g.IntN(2)*g.IntN(4) {
			edits = append(edits, g.edit(g.path()))
		}
		g.write(edits...)
	case "clash":
		g.addClash()
	case "outage":
		g.write(edit{"put", g.path(), "1"})
		g.add("catch-up")
		g.add("down")
		g.write(g.edit(g.lastPath))
		g.add("sleep")
	case "relay":
		g.addRelay()
	case "lockout":
		g.addLockout()
	case "disaster":
		g.addDisaster()
	case "serve":
		g.steps = append(g.steps, step{action: move, count: 1 + g.IntN(1+g.IntN(12))})
	case "sleep":
		g.steps = append(g.steps, step{action: move, count: []int{5, 5, pollSeconds}[g.IntN(3)]})
	case "hide", "reveal":
		g.steps = append(g.steps, step{action: move, path: g.path()})
	case "foreign":
		g.steps = append(g.steps, step{action: move, path: g.path() + g.pick("/local", "", "/a")})
	default:
		g.steps = append(g.steps, step{action: move})
	}
}

// addClash changes a znode or its parent again while the follower reads the first change.
func (g *generator) addClash() {
	path := g.path()
	nearby := func() edit {
		if path != root && g.IntN(3) == 0 {
			return g.edit(ops.Parent(path))
		}
		return g.edit(path)
	}

	g.write(edit{"put", path, "0"})
	g.add("catch-up")
	g.write([]edit{nearby(), nearby()}[g.IntN(2):]...)
	g.steps = append(g.steps, step{action: "serve", count: 1 + g.IntN(3)})
	g.write(nearby())
	g.add("catch-up")
}

// addRelay passes the value 1, or the existence, from one znode to its sibling and back, while the follower reads.
// The two never have it together, and never both lack it.
func (g *generator) addRelay() {
	below := g.pick("", "", "/a")
	give := func(name string) edit { return edit{"put", root + name + below, "1"} }
	take := func(name string) edit { return edit{"put", root + name + below, "0"} }
	if g.IntN(3) == 0 {
		take = func(name string) edit { return edit{verb: "rm", path: root + name} }
	}

	from, to := "/a", "/b"
	for range 2 + g.IntN(2) {
		if g.IntN(2) == 0 {
			g.write(take(from), give(to))
		} else {
			g.write(give(to), take(from))
		}
		g.add(g.pick("serve", "serve", "catch-up"))
		from, to = to, from
	}
}

// addStorm changes the root's children so often that the follower may never catch up.
func (g *generator) addStorm() {
	g.add("catch-up")

	member := root + "/m0"
	requests := 1 + g.IntN(4)
	for round := range 10 + g.IntN(30) {
		value := []string{"0", "1", "other"}[round%3]
		switch g.IntN(4) {
		case 0:
			successor := fmt.Sprint(root, "/m", round+1)
			g.write(edit{verb: "rm", path: member}, edit{"put", successor, value})
			member = successor
		case 1:
			g.write(g.edit(g.path()), edit{"put", member, value})
		default:
			g.write(edit{"put", root + "/a", value}, edit{"put", root + "/b", value})
		}
		g.steps = append(g.steps, step{action: "serve", count: 1 + g.IntN(requests)})
	}
}

// addLockout changes a subtree while its top is unreadable.
func (g *generator) addLockout() {
	top := g.path()
	inside := func() edit {
		if g.IntN(4) == 0 || recipelayout.IsPlaceholder(top) {
			return g.edit(top)
		}
		return g.edit(top + g.pick("/a", "/b", "/a/a"))
	}

	g.write(edit{"hidden", top, "0"})
	g.steps = append(g.steps, step{action: "hide", path: top})
	for range 1 + g.IntN(2) {
		g.maybe("sleep", "cut", "stop")
		g.write(inside())
		g.maybe("catch-up")
	}

	if g.IntN(3) == 0 {
		g.write(edit{verb: "rm", path: top})
	} else {
		g.steps = append(g.steps, step{action: "reveal", path: top})
	}
}

// addDisaster loses the data, and restores it in two parts. A history has only one data loss.
func (g *generator) addDisaster() {
	if slices.ContainsFunc(g.steps, func(s step) bool { return s.action == "lose" }) {
		return
	}

	g.add(g.pick("catch-up", "catch-up", "catch-up", "serve"))
	g.maybe("stop")
	g.add("lose")
	g.maybe("catch-up", "serve")
	g.write(edit{verb: "restore", path: g.path()})
	g.maybe("stop", "cut", "serve")
	g.add("catch-up")
	if g.IntN(3) > 0 {
		g.write(edit{verb: "restore", path: root})
	}
}

// maybe adds one of the moves, or nothing.
func (g *generator) maybe(moves ...string) {
	if g.IntN(2) == 0 {
		g.add(g.pick(moves...))
	}
}

func (g *generator) write(edits ...edit) {
	g.steps = append(g.steps, step{action: "write", edits: edits})
}

func (g *generator) edit(path string) edit {
	e := edit{verb: g.pick(g.verbs...), path: path}
	if takesValue[e.verb] {
		e.value = g.pick("0", "0", "0", "1", "1", "1", "1", "other", "empty", "null", "binary")
	}
	return e
}

// path returns a path up to three levels below the root.
func (g *generator) path() string {
	// Most faults need several edits of one znode.
	if g.IntN(3) == 0 {
		return g.lastPath
	}

	path := root
	for range []int{0, 1, 1, 1, 2, 2, 2, 2, 3, 3}[g.IntN(10)] {
		if !recipelayout.IsPlaceholder(path) {
			path += "/" + g.pick(g.names...)
		}
	}
	g.lastPath = path
	return path
}

func (g *generator) pick(choices ...string) string { return choices[g.IntN(len(choices))] }
