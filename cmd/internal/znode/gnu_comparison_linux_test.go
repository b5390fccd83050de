package znode_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// gnuFixture is a random tree that exists at the same path on disk and in ZooKeeper.
type gnuFixture struct {
	*rand.Rand
	root, servers, home string
}

func newGNUFixture(t *testing.T, program string) gnuFixture {
	t.Helper()
	testkind.Program(t, program)
	if version, _ := exec.Command(program, "--version").Output(); !strings.Contains(string(version), "GNU") {
		t.Skip("the system's " + program + " is not GNU's")
	}

	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	w := gnuFixture{rand.New(rand.NewPCG(42, 1)), t.TempDir(), servers, t.TempDir()}

	for i := range 40 {
		dir := w.root
		for range w.IntN(4) {
			dir += w.pick("/app", "/App", "/old", "/a b")
		}
		path := fmt.Sprint(dir, w.pick("/keep", "/conf", "/Conf", "/.x"), i, w.pick("", ".json", ".JSON"))
		value := ""
		for range w.IntN(5) {
			value += w.pick("host=db1", "host=db10", "port=5432", "HOST = db2", "", "a|b (c+)", "db1", "größe_1 db1-a", strings.Repeat("x", 511)) + "\n"
		}
		value = strings.TrimSuffix(value, w.pick("", "\n"))
		_, err := conn.Create(t.Context(), path, []byte(value), ops.CreateOptions{Parents: true})
		require.NoError(t, errors.Join(err, os.MkdirAll(dir, 0o700), os.WriteFile(path, []byte(value), 0o600)))
	}
	return w
}

func (f gnuFixture) pick(choices ...string) string { return choices[f.IntN(len(choices))] }

// compare checks that zooctl and the GNU program give the same result for a command line. It returns false if zooctl
// rejects the command line with a usage error.
func (f gnuFixture) compare(t *testing.T, words []string, normalize func(line string) string) bool {
	t.Helper()

	zooctl := cmdtest.Command(f.home, words...)
	zooctl.Env = append(zooctl.Env, "ZOOCTL_SERVERS="+f.servers)
	got, _ := zooctl.CombinedOutput() // the exit code is checked below
	status := zooctl.ProcessState.ExitCode()
	if status == exit.Usage {
		return false
	}

	gnu := exec.Command(words[0], words[1:]...)
	gnu.Env = append(os.Environ(), "LC_ALL=C.UTF-8")
	want, _ := gnu.Output() // the exit code is checked below

	rows := func(text string) []string {
		var all []string
		for line := range strings.Lines(strings.ReplaceAll(text, "\x00", "<NUL>\n")) {
			if line = normalize(line); line != "" {
				all = append(all, line)
			}
		}
		slices.Sort(all)
		return all
	}

	assert.Equal(t, gnu.ProcessState.ExitCode(), status, "exit code of %q, compared with GNU", words)
	assert.Equal(t, rows(string(want)), rows(string(got)), "output of %q, compared with GNU", words)
	return true
}

func TestGrepGivesSameOutputAsGNUGrep(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	w := newGNUFixture(t, "grep")

	withoutDirectories := func(line string) string { // drop results for parent znodes, because GNU grep prints none for directories
		line = strings.ReplaceAll(line, "\t", ":")
		path, _, _ := strings.Cut(strings.TrimSpace(line), ":")
		if info, err := os.Stat(path); err == nil && info.IsDir() {
			return ""
		}
		return line
	}
	expression := func() string {
		return w.pick("^port=", "db1$", "^$", "", "db1", "host", "db[0-9]+", `db[0-9]\+`, "db1|db2", `db1\|db2`, `\<db1\>`, "(c+)", "a|b",
			"[[:upper:]]", "[^x]=", `1[^a]*port`, "x{511}", `x\{511\}`, "gr..e", "-a", "nothing", "db1\nport")
	}

	for range 120 {
		words := []string{"grep", "-rn" + w.pick("E", "G", "F") + w.pick("", "i") + w.pick("", "", "v") + w.pick("", "", "w", "x"), "-e", expression()}
		words = append(words, strings.Fields(w.pick("", "", "-c", "-l", "-L", "-q", "-m1", "-cm 2", "--only-matching", "-e 5432"))...)
		if words = append(words, w.root); !w.compare(t, words, withoutDirectories) {
			t.Errorf("zooctl rejected %q, want it to be accepted", words)
		}
	}
}

// Patterns that span lines are compared with GNU 'grep -z', which treats each test file as a single line.
func TestGrepWithMultilinePatternFindsSamePathsAsGNUGrep(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	w := newGNUFixture(t, "grep")

	files := func(c *exec.Cmd) []string {
		out, _ := c.Output() // grep exits with 1 if nothing matches
		return slices.Sorted(strings.Lines(string(out)))
	}

	for re, spans := range map[string]bool{
		`(?s)db1.*port`: true, `(?is)DB1.*PORT`: true, `(?ms)db1$.^port`: true, `(?is)db\d+\s+[a-z]`: true,
		`\d\n\w`: true, `\d\x0a\w`: true, `\d[\s\n]+\w`: true, `db1[\s\S]*port`: true,
		`\d\s+\w`: false, `db1[^q]*[ap]`: false, `\d\W\w`: false, `(?i)\d\s+\w|\\n`: false,
	} {
		byLine, byFile := files(exec.Command("grep", "-rlP", re, w.root)), files(exec.Command("grep", "-rlPz", re, w.root))
		assert.NotEqual(t, byLine, byFile, "the test data should distinguish single-line from multiline matching of %s", re)

		want := byLine
		if spans {
			want = byFile
		}
		assert.Equal(t, want, files(cmdtest.Command(w.home, "--servers", w.servers, "grep", "-l", re, w.root)), "paths that match %s", re)
	}
}

func TestFindGivesSameOutputAsGNUFind(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	w := newGNUFixture(t, "find")
	unsupported := []string{"-regex", "-o", "(", "-newer", "-prune"}
	unused := slices.Clone(unsupported)

	for range 120 {
		line := w.pick("", "", "-maxdepth 0", "-maxdepth 1", "-mindepth 2", "-mindepth 1 -maxdepth 2")
		for range w.IntN(4) {
			line += w.pick(" ", " ", " ! ", " -not ") + w.pick("-name *.json", "-name keep?", "-name [a-c]*", "-name *", "-iname conf*.json", "-iname APP",
				"-path */app/*", "-path */old", "-path *", "-type f", "-type d", "-empty", "-mtime 0", "-mtime -1", "-mtime +0", "-mtime 1", "-mmin -600", "-mmin +600",
				"-name app -o -name old", "( -empty )", "-regex .*json", "-newer "+w.root, "-name old -prune")
		}
		line += " " + w.pick("", "", "-type f -size "+w.pick("+", "-", "")+w.pick("0", "1", "2", "9c", "1k", "1M")) + " " + w.pick("", "-print", "-print0")

		words := append([]string{"find", w.root}, strings.Fields(line)...)
		mayReject := slices.ContainsFunc(words, func(word string) bool { return slices.Contains(unsupported, word) })
		if !w.compare(t, words, func(line string) string { return line }) {
			assert.True(t, mayReject, "zooctl rejected %q, want it to be accepted", words)
			unused = slices.DeleteFunc(unused, func(word string) bool { return slices.Contains(words, word) })
		}
	}

	assert.Empty(t, unused, "operators that are listed as unsupported but were never rejected")
}
