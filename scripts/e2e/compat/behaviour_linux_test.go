package compat

import (
	"flag"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
)

var (
	oldRelease = flag.String("old", "", "the `RELEASE` to compare with (default: the last)")
	newCommit  = flag.String("new", "", "the `COMMIT` to compare (default: the working tree)")
	seed       = flag.Uint64("seed", 1, "chooses the sample")
	inputShare = flag.Float64("inputs", defaultShare(0.12), "the `SHARE` of the release's inputs that are compared")
	varyShare  = flag.Float64("variants", defaultShare(0.03), "the `SHARE` of their variants that are compared")
	// Output can vary by chance, so a difference between two zooctl builds is reported only if it occurs in every
	// repetition. With ten repetitions, output that has two equally likely values is falsely reported about twice in a
	// million comparisons.
	rounds = flag.Int("rounds", 10, "how many times a difference must occur before it is reported")
)

// defaultShare returns the fraction of test cases to run: 1 in nightly CI, and the given fraction otherwise.
func defaultShare(share float64) float64 {
	if testkind.Nightly() {
		return 1
	}
	return share
}

// TestBehaviour checks that the current build is backward compatible with the last release. It runs the same commands
// with both, and compares exit codes, stdout, and the resulting znodes and files. A command that used to succeed with
// empty stderr must keep stderr empty, and may send at most twice as many requests. The current build must also pass
// the test scripts of every release. Its own new and changed scripts run with the last release too, which reveals new
// refusals and warnings.
func TestBehaviour(t *testing.T) {
	if os.Getenv(inSandbox) != "" {
		runJob(t)
		return
	}

	all := releases(t)
	needHistory(t)
	t.Parallel()

	if *oldRelease != "" {
		if all = all[:slices.Index(all, release(*oldRelease))+1]; len(all) == 0 {
			t.Fatalf("%s is not a release", *oldRelease)
		}
	}

	last := all[len(all)-1]
	base := job{
		Old: buildCommit(t, string(last)), New: buildCommit(t, *newCommit), Changes: readFile(t, last.file("changes.txt")),
		Seed: *seed, Rounds: *rounds, Variants: *varyShare,
	}
	newSource := absolute(t, root)
	if *newCommit != "" {
		newSource = unpackRelease(t, release(*newCommit))
	}

	changes, err := parseChanges(base.Changes)
	require.NoError(t, err)
	selected, err := parseShard(os.Getenv(shardVariable))
	require.NoError(t, err)

	unused := changes
	var mu sync.Mutex // guards unused and finished
	planned, finished := 0, 0
	known := newKnownScripts(t)
	var running errgroup.Group
	running.SetLimit(8) // the subtests spend most of their time waiting
	defer running.Wait()

	for _, r := range slices.Backward(all) {
		base.Source = unpackRelease(t, r)
		inputs := scriptsOf(t, r, base.Source)
		if r == last {
			unreleased := unreleasedScripts(t, base.Source, newSource)
			inputs = slices.Concat(idioms(t), inputs, unreleased, transcriptsOf(t, base.Source), examplesOf(t, base.Source))
			checkInputSelectors(t, changes, inputs)
		}

		for _, in := range inputs {
			j := base
			j.Input = in
			if in.Unreleased {
				j.Source = newSource
			}

			j.Compare = r == last && (isAlwaysCompared(in) || isSampled(*seed, in.Name, *inputShare))
			if isNew := known.add(in); !j.Compare && !isNew {
				continue
			}

			// Every shard has recorded the script above, so all shards agree on which scripts are duplicates.
			if !selected.contains(in, changes) {
				continue
			}

			planned++
			running.Go(func() error {
				t.Run(string(r)+"/"+in.Name, func(t *testing.T) {
					log, passed := j.run(t)
					if t.Log(log); !passed {
						t.Fail()
					}

					mu.Lock()
					defer mu.Unlock()
					unused, finished = unusedIn(log, unused), finished+1
				})
				return nil
			})
		}
	}
	require.NoError(t, running.Wait())

	ranEverything := *inputShare >= 1 && *varyShare >= 1 && finished == planned // -run and -skip can leave inputs out
	if ranEverything && selected.findsUnusedEntries() {
		for _, c := range unused {
			t.Errorf(`%s:%d: the entry accepts no difference; remove it, name its input with "input:", or add an idiom that shows the change`,
				last.file("changes.txt"), c.line)
		}
	}
}

// isAlwaysCompared reports whether an input is exempt from sampling.
func isAlwaysCompared(in input) bool { return in.Unreleased || strings.HasPrefix(in.Name, "idioms/") }

// TestCompatibilityCheckDetectsChangedGrepOutput runs the comparison on two releases with a known regression: in the
// second, \s in a grep pattern no longer matches a newline.
func TestCompatibilityCheckDetectsChangedGrepOutput(t *testing.T) {
	j := newJob(t, "44c269e", "37b91ebb", `zooctl create /a $'x\ny'`, `zooctl grep -l 'x\sy' /a`)
	log, passed := j.run(t)
	assert.False(t, passed, "the comparison passed:%s", log)
	assert.Contains(t, log, "$ zooctl grep", "reported differences")
	assert.NotContains(t, log, "$ zooctl create", "reported differences")

	j.Changes = "Used.\n    $ zooctl grep\n    status:\n    - 0\n    + 1\n    stdout:\n    - /a\n\n" +
		"Unused.\n    $ zooctl create\n    status:\n    - 0\n    + 1\n"
	log, passed = j.run(t)
	assert.True(t, passed, "the comparison must pass once the difference is listed:%s", log)

	changes, err := parseChanges(j.Changes)
	require.NoError(t, err)
	assert.Equal(t, changes[1:], unusedIn(log, changes), "unused entries according to the log:%s", log)
}

// This test checks the compatibility checker itself, using two zooctl releases with known differences. The checker must
// report a change in stderr, a change in the number of ZooKeeper requests, and a change that occurs only on a terminal.
func TestCompatibilityCheckDetectsChangedStderrAndRequestCounts(t *testing.T) {
	j := newJob(t, "37b91ebb", "77963e77")
	all := idioms(t)
	for name, reports := range map[string][]string{
		"idioms/interrupted_job": {"variant: on a terminal\n"},
		"idioms/idle_locks":      {"stderr:\n", "requests:\n"},
	} {
		j.Input = all[slices.IndexFunc(all, func(in input) bool { return in.Name == name })]
		j.Rounds = 1
		log, passed := j.run(t)
		assert.False(t, passed, "the comparison of %s passed:%s", name, log)
		for _, want := range reports {
			assert.Contains(t, log, want, "reported differences for %s", name)
		}
	}
}

func TestSandboxBlocksAccessToHostNetworkAndFiles(t *testing.T) {
	l := testport.Listen(t)
	defer l.Close()
	j := newJob(t, "37b91ebb", "37b91ebb")
	// Use testscript syntax, whose "!" prefix asserts that a command fails.
	j.Input.Script = fmt.Sprintf("! exec bash -c ': >/dev/tcp/%s'\n! exec test -w /var\nexec zooctl exists /\n",
		strings.Replace(l.Addr().String(), ":", "/", 1))
	log, passed := j.run(t)
	assert.True(t, passed, "the script must pass in the sandbox:%s", log)
}

func newJob(t *testing.T, old, now string, commands ...string) job {
	t.Helper()
	testkind.Target(t, "compat")
	needHistory(t)
	t.Parallel()
	return job{
		Input: input{Commands: commands, IdleTimeout: time.Minute}, Old: buildCommit(t, old), New: buildCommit(t, now), Source: t.TempDir(),
		Compare: true, Rounds: 2,
	}
}

// buildCommit builds zooctl at a commit and returns the executable's path. An empty commit means the working tree.
func buildCommit(t *testing.T, commit string) string {
	t.Helper()
	if commit != "" {
		return strings.TrimSpace(output(t, ".", "./build.sh", commit))
	}
	program := filepath.Join(t.TempDir(), "zooctl")
	output(t, root, "go", "build", "-buildvcs=false", "-ldflags=-s -w", "-o", program, "./cmd/zooctl")
	return program
}

// isSampled reports whether the named test case is in a random sample of the given fraction of all cases. It hashes
// the name, so that adding a test case does not change which others are selected.
func isSampled(seed uint64, name string, share float64) bool {
	h := fnv.New64a()
	h.Write([]byte(name))
	return rand.New(rand.NewPCG(seed, h.Sum64())).Float64() < share
}

// knownScripts records the name and content of each test script seen so far, so that a script that appears in several
// releases runs only once.
type knownScripts map[string]bool

func newKnownScripts(t *testing.T) knownScripts {
	t.Helper()
	known := knownScripts{}
	if !testkind.Nightly() { // 'make test' already runs the current scripts
		for file := range strings.FieldsSeq(output(t, root, "git", "ls-files", "*testdata/script/*.txtar")) {
			known[checksOf(readFile(t, filepath.Join(root, file)))] = true
		}
	}
	return known
}

// add records a test script and reports whether the script should run. Empty scripts and duplicates do not run.
// An older version of an already recorded script runs only in nightly CI.
func (known knownScripts) add(in input) bool {
	checks := checksOf(in.Script)
	isNew := in.Script != "" && !known[checks] && (!known[in.Name] || testkind.Nightly())
	known[checks], known[in.Name] = true, true
	return isNew
}
