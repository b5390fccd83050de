//go:build linux || darwin

package safeguards_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// liveModel is a fixture for randomized tests on a tree that is in use. One parent znode has a restrictive ACL, and
// another client creates and deletes ephemeral znodes between zooctl's requests. The environment variables LIVE_SEED
// and LIVE_ROUNDS set the random seed and the number of iterations.
type liveModel struct {
	*model

	churnRandom *rand.Rand // drives the simulated application; sharing model.random would make the trees depend on timing
	parents     []string   // the paths under which the simulated application creates ephemeral znodes
	ephemerals  []string
}

// forEachLiveTree calls the check function several times for each command line, each time with a new random znode tree.
// The perms argument of that function gives the ACL permissions of one parent znode in the tree, such as "rwa".
func forEachLiveTree(t *testing.T, lines []string, check func(m *liveModel, line, perms string)) {
	seed := uint64(testzk.EnvInt(t, "LIVE_SEED", 1))
	m := &liveModel{
		model:       &model{operator: newOperator(t, clustertest.Start(t, 1)), random: rand.New(rand.NewPCG(seed, 0))},
		churnRandom: rand.New(rand.NewPCG(seed, 1)),
	}

	for round := range testzk.EnvInt(t, "LIVE_ROUNDS", 4) {
		perms := []string{"cdrwa", "rwa", "crwa", "drwa"}[round%4]
		for i, line := range lines {
			// To save time, each line meets only every second set of permissions, except in nightly runs.
			if (round+i)%2 != 0 && !testkind.Nightly() {
				continue
			}

			func() {
				defer m.clear()
				check(m, m.buildTree(line, perms), perms)
			}()
		}
	}
}

// buildTree creates a random tree. It returns the given command line with the placeholders P, Q and N replaced by
// random paths, and V by a random value.
func (m *liveModel) buildTree(line, perms string) string {
	m.refill()
	p, q := m.oneOf(m.existing()...), m.oneOf(m.existing()...)
	m.create("/one"+q+"/exported", m.value())
	m.mustRun("export " + q + " ~/tree.json")
	m.create("/one"+p+"/inner/ab", m.value())

	m.parents, m.ephemerals = append(m.existing(), p, p, p), nil
	if !strings.HasPrefix(line, "mv ") { // mv rejects a source with ephemeral znodes
		m.addEphemeral(p)
		m.addEphemeral(p)
	}
	m.mustRun("acl set " + p + "/inner world:anyone:" + perms)

	fill := strings.NewReplacer("P", p, "Q", q, "N", m.anyPath(), "V", m.value()).Replace
	m.writeFile("txn", fill("set P 'V'\ncreate -s P/s-\nrm P/inner/ab\n"))
	return fill(line)
}

func (m *liveModel) clear() {
	for _, context := range []string{"one", "two"} {
		m.mustRun("acl set -r / world:anyone --context " + context)
		must.Get(m.other.Remove(m.t.Context(), "/"+context, ops.RemoveOptions{Recursive: true}))(m.t)
		m.create("/"+context, "")
	}
}

func (m *liveModel) addEphemeral(parent string) {
	path := fmt.Sprintf("/one%s/live-%x", parent, m.churnRandom.Uint32())
	if _, err := m.other.Create(m.t.Context(), path, nil, ops.CreateOptions{Ephemeral: true}); err == nil { // Create fails if the parent was deleted
		m.ephemerals = append(m.ephemerals, path)
	}
}

// runLive runs a command line while another client creates and deletes ephemeral znodes.
func (m *liveModel) runLive(line string) (status int, output string) {
	left := 4 // stop after four changes, because a command cannot save undo data for a tree that keeps changing
	d := &dialog{answer: "y", onOutput: func(string) {
		switch n := m.churnRandom.IntN(8); {
		case left == 0 || n > 1:
			return
		case n == 0 || len(m.ephemerals) == 0:
			m.addEphemeral(m.parents[m.churnRandom.IntN(len(m.parents))])
		default:
			m.other.Delete(m.t.Context(), m.ephemerals[0], ops.Any)
			m.ephemerals = m.ephemerals[1:]
		}
		left--
	}}

	status = m.run(line+" --trace", d)
	return status, d.output.String()
}

// changedSince returns the paths of the znodes that have changed since the given snapshot was taken. It ignores the
// creation and deletion of ephemeral znodes.
func (m *liveModel) changedSince(before snapshot) []string {
	now := m.snapshot()
	return slices.DeleteFunc(now.differences(before), func(path string) bool {
		return strings.Contains(path, "/live-") && (now[path] == znodeState{} || before[path] == znodeState{})
	})
}

func TestUndoRevertsCommandsWhileAnotherClientCreatesAndDeletesEphemerals(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	lines := []string{"acl set -r P world:anyone:ra", "cp P /copy", "mv P/inner/ab /moved"}
	for _, command := range modelCommands {
		if !strings.HasPrefix(command.line, "edit ") {
			lines = append(lines, command.line)
		}
	}

	forEachLiveTree(t, lines, func(m *liveModel, line, perms string) {
		before := m.snapshot()
		m.runLive(line)
		if len(m.changedSince(before)) == 0 {
			return
		}

		after := m.snapshot()
		status, output := m.runLive("undo --yes")
		if oneWay := perms == "crwa" || perms == "drwa"; status == exit.NotAuthorized && oneWay && !strings.HasPrefix(line, "cp ") {
			before = after // the parent's ACL allows the command but forbids reverting it, so undo must change nothing
		} else if status != 0 {
			t.Errorf("undo of %q (parent permissions %s) exited with %d, want 0:\n%s", line, perms, status, output)
			return
		}
		assert.Empty(t, m.changedSince(before), "znodes in the wrong state after undo of %q (parent permissions %s, exit code %d)", line, perms, status)
	})
}

func TestDryRunPredictsPermissionErrorsWhileAnotherClientChangesTree(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	lines := map[string]bool{"apply ~/tree.json P --prune": true, "apply ~/tree.json P/inner --prune --ignore acl": true, "cp Q P/inner/new": true}
	for _, line := range dryRunCases {
		if line.within == "" && line.text != "undo" && !strings.Contains(line.text, "~/files") {
			lines[line.text] = true
		}
	}

	forEachLiveTree(t, slices.Sorted(maps.Keys(lines)), func(m *liveModel, line, perms string) {
		before := m.snapshot()
		dryStatus, output := m.runLive(line + " --dry-run")
		assert.Empty(t, m.changedSince(before), "znodes changed by %s --dry-run", line)
		warned := dryStatus == exit.NotAuthorized || strings.Contains(output, "lacks the permission")

		status, _ := m.runLive(line)
		if status == exit.NotAuthorized && dryStatus <= exit.No {
			assert.True(t, warned, "%q was denied (parent permissions %s), so its dry run should have warned:\n%s", line, perms, output)
		}
		if status == exit.OK {
			assert.False(t, warned, "%q succeeded (parent permissions %s), so its dry run should not have warned:\n%s", line, perms, output)
		}
	})
}

// This test deletes a parent of sequential znodes. Another client recreates the parent and adds sequential children,
// and then the test undoes the deletion. No sequence number may be issued twice.
func TestUndoDoesNotCauseDuplicateSequenceNumbers(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	lines := []string{
		"rm -r P/app", "rm -r P/app/*", "find P/app --name * --delete --yes", "mv P/app /moved", "mv P/app two:/moved",
	}
	forEachLiveTree(t, lines, func(m *liveModel, line, _ string) {
		parent := "/one" + line[strings.Index(line, "/"):strings.Index(line, "/app")] + "/app/jobs"
		highest := m.issueNumbers(parent, 3+m.random.IntN(5), m.random.IntN(3))

		m.mustRun(line)
		if strings.HasSuffix(line, " /moved") {
			highest = max(highest, m.issueNumbers("/one/moved/jobs", 2, 0))
		}
		highest = max(highest, m.issueNumbers(parent, []int{1, 1, 20}[m.random.IntN(3)], 0))

		m.mustRun("undo --yes")
		if next := m.issueNumbers(parent, 1, 0); next <= highest {
			t.Errorf("%s: the first znode after undo is %s, want one that sorts after %s", line, next, highest)
		}
	})
}

// issueNumbers creates n sequential children of parent, and parent itself if it is missing. It deletes all but
// the last keep children, and returns the name of the last child.
func (m *liveModel) issueNumbers(parent string, n, keep int) (last string) {
	for i := range n {
		created, err := m.other.Create(m.t.Context(), parent+"/j-", nil, ops.CreateOptions{Parents: true, Sequential: true})
		if err == nil && i < n-keep {
			err = m.other.Delete(m.t.Context(), created, ops.Any)
		}
		if err != nil {
			m.t.Fatalf("issuing a number under %s: %v", parent, err)
		}
		last = ops.Base(created)
	}
	return last
}
