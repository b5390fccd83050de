package znode_test

import (
	"bytes"
	"context"
	"encoding/json/v2"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// copyMatrix runs the cells of [TestCopyMatrix], one at a time. The commands run in the test's process.
type copyMatrix struct {
	source, other *copyEnsemble

	home     string
	state    string            // the state directory of the current cell
	stored   map[string]string // the locations of the sources that have been stored
	contexts map[string]bool
}

func newCopyMatrix(t *testing.T) *copyMatrix {
	return &copyMatrix{
		source:   startCopyEnsemble(t),
		other:    startCopyEnsemble(t),
		home:     t.TempDir(),
		stored:   make(map[string]string),
		contexts: make(map[string]bool),
	}
}

type commandResult struct {
	code           int
	stdout, stderr string
	paths          []string // the full paths that plan has listed, sorted
}

func (m *copyMatrix) run(t *testing.T, servers, user string, args ...string) *commandResult {
	env := cmdtest.InProcessEnv(m.home)
	env["XDG_STATE_HOME"] = m.state
	env["ZOOCTL_SERVERS"] = servers
	if user != "anonymous" {
		env["ZOOCTL_AUTH"] = "digest:env:LOGIN"
		env["LOGIN"] = user + ":pw"
	}

	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()

	var stdout, stderr bytes.Buffer
	a := cmdtest.NewApp(env, &stdout, &stderr)
	code := a.Run(ctx, args)
	a.Shell.Close()
	return &commandResult{code: code, stdout: stdout.String(), stderr: stderr.String()}
}

func (m *copyMatrix) mustRun(t *testing.T, servers, user string, args ...string) {
	r := m.run(t, servers, user, args...)
	require.Zero(t, r.code, "exit code of %q, which printed: %s", args, r.stderr)
}

// try sets up a cell, and runs its command.
func (m *copyMatrix) try(t *testing.T, c copyCell) *copyOutcome {
	m.state = t.TempDir()
	o := &copyOutcome{copyCell: c, want: c.wanted()}
	switch c.command {
	case "undo":
		m.tryUndo(t, o)
	case "seed":
		m.trySeed(t, o)
	default:
		m.tryCopy(t, o)
	}
	return o
}

func (m *copyMatrix) tryCopy(t *testing.T, o *copyOutcome) {
	from, to, chroot := m.locationOfSource(t, o.copyCell), o.destination(), ""
	if o.chroot == "parent" {
		chroot = strings.TrimSuffix(path.Dir(to), "/")
	}

	e, znodes := m.other, o.destinationZnodes()
	if o.isInOneEnsemble() {
		e = m.source
		maps.Copy(znodes, o.sourceZnodes())
		if chroot == o.sourceChroot() {
			from = withoutChroot(o.root(), chroot)
		}
	} else if o.isLive() {
		m.source.reset(t, o.sourceZnodes())
	}
	e.reset(t, znodes)

	named := o.namedPath(chroot)
	args := slices.Concat([]string{from}, strings.Fields(named), copyFlags[o.flag])
	run := func(words ...string) *commandResult {
		return m.run(t, e.servers+chroot, o.user, slices.Concat(words, args)...)
	}
	write := func() *commandResult {
		switch o.command {
		case "go":
			return importFromGo(t, o.copyCell, e.servers, chroot, from[1:], named)
		case "import", "cp":
			return run(o.command, "--overwrite")
		}
		return run(o.command)
	}

	o.before = e.read(t)
	if o.command == "apply" {
		o.plan = run("plan", "-o", "json")
		o.plan.paths = plannedPaths(t, o.plan.stdout, chroot)
	}

	o.commandResult = *write()
	o.after = e.read(t)
	o.got = o.after.below(to)
	if o.code != 0 || o.command == "mv" {
		return
	}

	o.again = write()
	o.afterAgain = e.read(t)
	if o.command == "import" && o.isExact() && o.place != "no-path" && !o.isNested() {
		o.diff = m.run(t, e.servers+chroot, o.user, "diff", from, withoutChroot(to, chroot))
	}
}

// namedPath returns the destination that the command names under a chroot, or "" if it names none.
func (c copyCell) namedPath(chroot string) string {
	named := withoutChroot(c.destination(), chroot)
	isRecorded := named == withoutChroot(c.root(), c.sourceChroot()) && c.carrier != "hand-made"
	switch {
	case c.isNested():
		return path.Dir(named)
	case c.place == "no-path", c.command == "import" && chroot != "" && isRecorded:
		return ""
	}
	return named
}

func plannedPaths(t *testing.T, output, chroot string) (paths []string) {
	for line := range strings.Lines(output) {
		var step backup.Description
		require.NoError(t, json.Unmarshal([]byte(line), &step), "decoding the output of plan")
		paths = append(paths, path.Join(chroot, step.Path))
	}
	return slices.Sorted(slices.Values(paths))
}

// importFromGo calls [backup.Import] for a file, and [backup.Apply] for a directory. An error counts as exit code 1.
func importFromGo(t *testing.T, c copyCell, servers, chroot, name, to string) *commandResult {
	defaults := map[string][]ops.ACL{"default-open": copyACLs['O'], "default-auth": copyACLs['A']}
	conn := dialAs(t, servers, c.user, ops.Config{Chroot: chroot, DefaultACL: defaults[c.flag]})

	var r commandResult
	opts := backup.ImportOptions{Path: to, Overwrite: true, Ignore: backup.Ignore{ACL: c.flag == "ignore-acl"}}
	opts.OnMessage = func(line string) { r.stderr += line + "\n" }

	var err error
	if must.Get(os.Stat(name))(t).IsDir() {
		dir := must.Get(backup.OpenFolder(name, backup.FolderOptions{Root: to}))(t)
		defer dir.Close()
		_, err = backup.Apply(t.Context(), conn, dir, opts)
	} else {
		_, err = backup.Import(t.Context(), conn, bytes.NewReader(must.Get(os.ReadFile(name))(t)), opts)
	}

	if err != nil {
		r.code = 1
		r.stderr += err.Error()
	}
	return &r
}

func (m *copyMatrix) tryUndo(t *testing.T, o *copyOutcome) {
	m.source.reset(t, o.sourceZnodes())
	servers, removed := m.source.servers+o.sourceChroot(), withoutChroot(o.root(), o.sourceChroot())
	if removed == "/" {
		removed = "/a"
	}
	m.mustRun(t, servers, o.user, "rm", "-r", removed)

	o.before = m.source.read(t)
	o.commandResult = *m.run(t, servers, o.user, "undo", "--yes")
	o.after = m.source.read(t)
	o.got = o.after.below(o.root())
}

// trySeed seeds a new cluster, and repeats the command. It leaves before and after empty, because the cluster is new.
func (m *copyMatrix) trySeed(t *testing.T, o *copyOutcome) {
	from := m.locationOfSource(t, o.copyCell)
	m.source.reset(t, o.sourceZnodes())

	port := cmdtest.FreePorts(t, 1)[0]
	name := fmt.Sprint("copy-matrix-", port)
	up := []string{"cluster", "up", name, "-n", "1", "--ports", strconv.Itoa(port), "--seed", from}
	o.commandResult = *m.run(t, "", "anonymous", up...)
	if o.code != 0 {
		return
	}
	defer m.mustRun(t, "", "anonymous", "cluster", "down", name)
	o.again = m.run(t, "", "anonymous", up...)

	root := withoutChroot(o.root(), o.sourceChroot())
	if o.isNested() {
		root = "/app"
	}
	seeded := copyEnsemble{admin: dialAs(t, fmt.Sprint("127.0.0.1:", port), "admin", ops.Config{})}
	defer seeded.admin.Close()
	o.got = seeded.read(t).below(root)
	o.fingerprint = seedFingerprint(t, name)

	// Only the values count.
	if !o.hasACLs() {
		for name, z := range o.want {
			o.want[name] = znodeState{kind: 'O', value: z.value}
		}
	}
}

// seedFingerprint returns the start of the hash with which a cluster recognizes its seed. If it changes, existing
// clusters reject their seeds.
func seedFingerprint(t *testing.T, cluster string) string {
	status := must.Get(must.Get(localcluster.Open(cluster))(t).Status(t.Context()))(t)

	var state struct {
		SeedID string `json:"seed_id"`
	}
	require.NoError(t, json.Unmarshal(must.Get(os.ReadFile(filepath.Join(status.Dir, "cluster.json")))(t), &state))
	return state.SeedID[:6]
}
