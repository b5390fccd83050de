//go:build linux || darwin

package safeguards_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// TestRandomChangesCanBeUndone runs up to three random commands on a random tree, and undoes them in reverse order. A
// second client may write during the last command. A command may change only the znodes that it selects. Undo must
// either revert the command exactly or fail without changing anything, and it may fail only for a known reason. Set
// GATE_SEED and GATE_SEQUENCES to vary or lengthen the run.
func TestRandomChangesCanBeUndone(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	first, sequences := 1, 80
	if testkind.Nightly() {
		first, sequences = int(time.Now().Unix()), 400
	}
	first = testzk.EnvInt(t, "GATE_SEED", first)
	sequences = testzk.EnvInt(t, "GATE_SEQUENCES", sequences)

	// The model deletes emptied containers in the servers' place, so that a seed decides when that happens.
	servers := clustertest.New(t, clustertest.Size(1), func(s *localcluster.Spec) { s.ContainerInterval = 24 * time.Hour }).Servers()

	results := make(map[string]int)
	for seed := first; seed < first+sequences; seed++ {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			m := newUndoModel(t, servers, seed, results)
			defer func() {
				if t.Failed() {
					t.Logf("%s\nrepeat with: GATE_SEED=%d GATE_SEQUENCES=1 make test pkg=./cmd/internal/e2e/safeguards run=TestRandomChangesCanBeUndone", strings.Join(m.log, "\n"), seed)
				}
			}()
			m.play()
		})
	}

	t.Logf("%d sequences from seed %d: %v", sequences, first, results)
	if sequences >= 50 {
		assert.GreaterOrEqual(t, results["undone"], sequences/2, "number of commands that were undone")
		assert.Positive(t, results["refused"], "number of rejected undo attempts")
	}
}

// undoModel plays one sequence of TestRandomChangesCanBeUndone.
type undoModel struct {
	*model

	login      string // the flag with which the user logs in, or ""
	restricted bool   // some ACLs are not open

	containers  map[int64]bool  // by czxid
	reaped      map[string]bool // the containers that were deleted because they became empty
	excused     map[string]bool // the znodes that an undo has left different for a known reason
	restarted   map[string]bool // the znodes that an undo has recreated while they needed no counters
	interfered  bool            // the second client has written
	needsNumber bool            // a later command may have left a mark, which stops an undo without a number

	results map[string]int
	log     []string
}

func newUndoModel(t *testing.T, servers string, seed int, results map[string]int) *undoModel {
	m := &undoModel{
		model:      &model{operator: newOperator(t, servers), random: rand.New(rand.NewPCG(uint64(seed), 0))},
		containers: make(map[int64]bool),
		reaped:     make(map[string]bool),
		excused:    make(map[string]bool),
		restarted:  make(map[string]bool),
		results:    results,
	}

	for _, login := range []string{"root:pw", "alice:pw"} {
		require.NoError(t, m.other.AddAuth(t.Context(), ops.Auth{Scheme: "digest", Data: []byte(login)}))
	}
	m.writeFile("login", "alice:pw")
	m.writeFile("empty", "")

	m.restricted = m.oneIn(2)
	if !m.oneIn(4) {
		m.login = " --auth digest:@" + filepath.Join(m.home, "login")
	}
	return m
}

func (m *undoModel) oneIn(n int) bool { return m.random.IntN(n) == 0 }

// undoCommands adds to modelCommands. L stands for an existing path without children, and R for one with sequential
// children, if there is any.
var undoCommands = slices.Concat(modelCommands, []modelCommand{
	{"set P --file ~/empty", "/oneP", true},
	{"update P -- sed s/n/m/", "/oneP", true},
	{"update P -- true", "/oneP", true},
	{"rm L Q", "/one(L|Q)", true},
	{"rm -r L", "/oneL(/.*)?", false},
	{"rm -r R/*", "/oneR/.*", false},
	{"rm /*/[ab]", "/one/[^/]*/[ab]", false},
	{"find / --name a --delete", "/one.*/a", false},
	{"find P --min-depth 1 --delete", "/oneP/.*", false},
	{"find / --min-depth 1 --empty --delete", "/one/.*", false},
	{"find R --sequential --delete", "/oneR(/.*)?", false},
	{"txn ~/replace", "/oneL(/sub)?", false},
	{"txn ~/box", "/one(P/box(/in)?|Q)", false},
	{"acl set P auth::cdrwa", "/oneP", false},
	{"acl set P/* auth::ra", "/oneP/[^/]*", false},
	{"acl set -r P world:anyone:cdrwa", "/oneP(/.*)?", false},
	{"import ~/tree.json N", "/oneN(/.*)?", false},
	{"apply ~/tree.json P --prune", "/oneP(/.*)?", false},
	{"apply ~/tree.json P --prune --ignore acl", "/oneP(/.*)?", false},
	{"apply ~/tree/ P --prune", "/oneP(/.*)?", false},
	{"cp P Q --overwrite", "/oneQ(/.*)?", false},
	{"cp P Q --keep-existing", "/oneQ(/.*)?", false},
	{"mv L N", "/one(L|N)(/.*)?", false},
	{"mv P @~/moved.yaml", "/oneP(/.*)?", false},
})

// step is a command that has run.
type step struct {
	line          string
	before, after tree     // before includes the second client's write
	changed       []string // the paths that the command itself has changed
	entry         int      // its number in the journal, or 0
	terminalOnly  bool
	onTerminal    bool
	warned        bool // zooctl has said that the command cannot be undone
}

func (m *undoModel) play() {
	m.grow("/one", 0)
	m.reap()

	// Many commands change nothing in a given tree, so they do not count.
	var steps []*step
	for left := []int{1, 1, 2, 3}[m.random.IntN(4)]; left > 0 && len(steps) < 8 && !m.interfered; {
		s := m.runCommand(left == 1)
		steps = append(steps, s)
		if len(s.changed) > 0 {
			left--
		}
	}
	if m.oneIn(4) {
		m.runRefusedRemoval()
	}

	for _, s := range slices.Backward(steps) {
		if s.entry == 0 && (len(s.changed) == 0 || m.isLostRace(s)) {
			m.needsNumber = true
		} else if !m.undo(s) {
			return
		}

		// The earlier steps do not know of the second client's write.
		if m.interfered {
			return
		}
	}

	if len(steps) == 1 && steps[0].entry != 0 && len(m.reaped) == 0 {
		m.redo(steps[0])
	}
}

// zooctl runs a command line as the model's user, and logs it.
func (m *undoModel) zooctl(line string, d *dialog) int {
	flags, program, hasProgram := strings.Cut(line, " -- ")
	line = flags + m.login
	if hasProgram {
		line += " -- " + program
	}

	status := m.run(line, d)
	m.log = append(m.log, fmt.Sprintf("$ %s (answer %q): %d", line, d.answer, status))
	for text := range strings.Lines(d.output.String()) {
		if strings.HasPrefix(text, "zooctl: ") || strings.HasPrefix(text, "hint: ") || strings.Contains(text, "[y/N]") {
			m.log = append(m.log, "  "+strings.TrimSpace(text))
		}
	}
	return status
}

// lastEntry returns the highest number in the journal, or 0.
func (m *undoModel) lastEntry() int {
	files, _ := os.ReadDir(filepath.Join(m.home, ".local/state/zooctl/undo")) // the first entry creates it
	last := 0
	for _, f := range files {
		if n, err := strconv.Atoi(f.Name()); err == nil {
			last = max(last, n)
		}
	}
	return last
}

// prepare writes the input files of a command. It returns the function that fills in the command's placeholders.
func (m *undoModel) prepare(command modelCommand, now tree) (fill func(string) string) {
	anyOf := func(wanted func(path string) bool) string {
		paths := slices.DeleteFunc(m.existing(), func(path string) bool { return !wanted("/one" + path) })
		if len(paths) == 0 {
			return m.anyPath()
		}
		return m.oneOf(paths...)
	}
	exists := func(string) bool { return true }
	isLeaf := func(path string) bool { return now.stats[path].NumChildren == 0 }
	isQueue := func(path string) bool { return now.highestChild(path) >= 0 }
	fill = strings.NewReplacer("P", anyOf(exists), "Q", anyOf(exists), "L", anyOf(isLeaf), "R", anyOf(isQueue), "N", m.anyPath(), "V", m.value()).Replace

	m.writeFile("txn", fill("set P 'V'\ncreate -s P/s-\nrm Q\n"))
	m.writeFile("replace", fill(m.oneOf("rm L\ncreate L again\n", "rm L\ncreate L\ncreate L/sub x\n")))
	m.writeFile("box", fill(m.oneOf("create -c P/box\ncreate P/box/in x\n", "create P/box\nrm P/box\nset Q z\n")))

	// An export may fail or be incomplete. The command then has to cope with that.
	if _, name, ok := strings.Cut(command.line, " ~/tree"); ok {
		name = "tree" + name[:strings.Index(name, " ")]
		require.NoError(m.t, os.RemoveAll(filepath.Join(m.home, name)))
		m.zooctl(fill("cp Q @~/")+name, &dialog{})
	}
	return fill
}

// runCommand runs a random command, and checks that it changes only what it selects.
func (m *undoModel) runCommand(mayInterfere bool) *step {
	before := m.read()
	m.want = before.states
	command := undoCommands[m.random.IntN(len(undoCommands))]
	fill := m.prepare(command, before)

	timing := "never"
	if mayInterfere {
		timing = m.oneOf("never", "never", "never", "never", "question", "request", "request", "after")
	}
	target := m.oneOf(fill("P"), fill("P"), fill("Q"))
	write := m.writer(before, "/one"+target, timing != "request")

	line := fill(command.line)
	d := &dialog{answer: m.oneOf("", "y", "y")}
	switch {
	case strings.HasPrefix(line, "edit "):
		d.answer = ""
	case startsChild(line) && d.answer != "": // a separate process gets a terminal only for a question
		line = strings.Replace(line, " -- ", " --context protected -- ", 1)
	case startsChild(line):
	case timing == "question":
		line += " --context protected"
		d.answer, d.onQuestion = "y", write
	case timing == "request":
		line += " --trace"
		left := 1 + m.random.IntN(12)
		d.onOutput = func(string) {
			left--
			if left == 0 {
				write()
			}
		}
	}

	lastEntry := m.lastEntry()
	status := m.zooctl(line, d)
	require.Contains(m.t, []int{0, 64, 65, 66, 73, 77}, status, "exit code of %q:\n%s", line, &d.output)

	s := &step{line: line, before: before, after: m.read(), terminalOnly: command.terminalOnly, onTerminal: d.answer != ""}
	s.changed = s.after.states.differences(before.states)
	s.warned = strings.Contains(d.output.String(), "cannot be undone") || strings.Contains(d.output.String(), "admin permission")
	if entry := m.lastEntry(); entry > lastEntry {
		s.entry = entry
	}

	selected := regexp.MustCompile("^(" + fill(command.selects) + ")$")
	for _, path := range s.changed {
		_, existed := before.states[path]
		isNewParent := !existed && strings.HasPrefix(fill("N"), path[len("/one"):]+"/")
		if !selected.MatchString(path) && !isNewParent {
			m.t.Fatalf("%q changed %s, want changes only to paths matching %s", line, path, selected)
		}
	}

	if timing == "after" {
		write()
	}
	m.reap()
	return s
}

// runRefusedRemoval has a script try to delete a znode that has children. That must not keep undo from working.
func (m *undoModel) runRefusedRemoval() {
	m.want = m.read().states
	for _, path := range m.existing() {
		if parent := ops.Parent(path); parent != "/" {
			require.Contains(m.t, []int{65, 77}, m.zooctl("rm "+parent, &dialog{}), "exit code of rm %s", parent)
			return
		}
	}
}

// writer returns a function that makes one random write at or below path, using a second session, and adds it to want.
// If mayRecreate is true, the write may delete and recreate the znode. Pass false if the write will race with a zooctl
// command, because a version check cannot always tell a recreated znode from the original.
func (m *undoModel) writer(want tree, path string, mayRecreate bool) func() {
	old, exists := want.states[path]
	if !exists || want.isEphemeral(path) {
		return func() {}
	}

	next := znodeState{data: m.value(), acl: fmt.Sprint(wire.WorldACL())}
	open := ops.CreateOptions{ACL: wire.WorldACL()}
	var txn []wire.MultiOp
	switch kind := m.random.IntN(3); {
	case kind == 0:
		path += "/w"
		txn = append(txn, ops.CreateOp(path, []byte(next.data), open))
	case kind == 1 && mayRecreate:
		txn = append(txn, ops.DeleteOp(path, ops.Any), ops.CreateOp(path, []byte(next.data), open))
	default:
		next.acl = old.acl
		txn = append(txn, ops.SetOp(path, []byte(next.data), ops.Any))
	}

	return func() {
		if _, err := m.other.Multi(m.t.Context(), txn); err == nil {
			want.states[path] = next
			m.interfered = true
			m.log = append(m.log, fmt.Sprint("writer: ", txn[0].Op, " ", path))
		}
	}
}

// undo reverts a step, and reports whether that has succeeded.
func (m *undoModel) undo(s *step) bool {
	line := "undo --yes"
	if m.needsNumber && s.entry != 0 {
		line += " " + strconv.Itoa(s.entry)
	}

	before := m.read()
	d := &dialog{}
	status := m.zooctl(line, d)

	if strings.Contains(d.output.String(), "emptied container") && s.entry != 0 {
		m.requireUnchanged(before)
		m.recreateParents(s, d.output.String())
		before = m.read()
		status = m.zooctl("undo --yes "+strconv.Itoa(s.entry), &dialog{})
	}

	if status != 0 || s.entry == 0 {
		require.Contains(m.t, []int{0, 65, 66, 77}, status, "exit code of undo")
		m.requireUnchanged(before)
		require.True(m.t, m.mayBeRefused(s), "undo of %q exited with %d for no known reason", s.line, status)
		m.results["refused"]++
		return false
	}

	m.requireRestored(s)
	m.results["undone"]++
	m.reap()
	return true
}

var createParentsHint = regexp.MustCompile(`'zooctl [^']*?(mkdir -p [^']*)'.*'zooctl [^']*?(undo [^']*)'`)

// recreateParents follows the hint of an undo that has missed parents, or lets their application recreate them.
func (m *undoModel) recreateParents(s *step, output string) {
	hint := createParentsHint.FindStringSubmatch(output)
	require.Equal(m.t, strings.Contains(s.line, " two:"), hint == nil, "whether the hint is plain text:\n%s", output)

	// The servers time a creation in milliseconds, and so does the journal.
	time.Sleep(2 * time.Millisecond)
	if hint != nil && m.oneIn(2) {
		require.Equal(m.t, "undo "+strconv.Itoa(s.entry), hint[2], "the second command of the hint")
		status := m.zooctl(hint[1], &dialog{})
		require.True(m.t, status == 0 || (status == 77 && m.restricted), "the hint's mkdir exited with %d", status)
		m.needsNumber = true
		m.results["hints followed"]++
	} else {
		m.recreateContainers(s.before)
	}
}

// redo undoes the undo of the only step.
func (m *undoModel) redo(s *step) {
	before := m.read()
	if status := m.zooctl("undo --yes "+strconv.Itoa(m.lastEntry()), &dialog{}); status != 0 {
		m.requireUnchanged(before)
		require.True(m.t, m.restricted || len(m.excused) > 0, "the undo of an undo exited with %d", status)
		return
	}

	m.requireRestored(&step{line: s.line, before: s.after, after: before})
	m.results["redone"]++
}

// isLostRace reports whether s is a move that the second client's write has stopped. Such a move counts as no change,
// although it may have created the parents of its destination.
func (m *undoModel) isLostRace(s *step) bool {
	isNewAndEmpty := func(path string) bool {
		_, existed := s.before.states[path]
		return !existed && s.after.states[path].data == ""
	}
	onlyParents := !slices.ContainsFunc(s.changed, func(path string) bool { return !isNewAndEmpty(path) })
	return m.interfered && strings.HasPrefix(s.line, "mv ") && onlyParents
}

// mayBeRefused reports whether there is a reason why undo cannot revert s.
func (m *undoModel) mayBeRefused(s *step) bool {
	isSingleScriptedWrite := s.terminalOnly && !s.onTerminal && s.entry == 0
	touchesRestricted := slices.ContainsFunc(s.changed, func(path string) bool { return s.before.isRestricted(path) || s.after.isRestricted(path) })
	mayLackPermissionSilently := m.restricted && !s.onTerminal && (s.entry == 0 || touchesRestricted) // a script gets no warning
	changedOnlyEphemerals := len(s.changed) > 0 && !slices.ContainsFunc(s.changed, func(path string) bool { return !s.before.isEphemeral(path) })
	cannotRecreateParent := m.restricted && len(m.reaped) > 0
	lostWhatItChanged := slices.ContainsFunc(s.changed, func(path string) bool { return m.reaped[path] || m.excused[path] })

	return s.warned || m.interfered || isSingleScriptedWrite || mayLackPermissionSilently || changedOnlyEphemerals ||
		cannotRecreateParent || lostWhatItChanged
}
