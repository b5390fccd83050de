package compat

import (
	"flag"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

var (
	oldRelease = flag.String("old", "", "the `RELEASE` to compare with (default: the last)")
	newCommit  = flag.String("new", "", "the `COMMIT` to compare (default: the working tree)")
	seed       = flag.Uint64("seed", 1, "chooses the sample")
	inputShare = flag.Float64("inputs", byDay(0.25), "the `SHARE` of the release's inputs that are compared")
	varyShare  = flag.Float64("variants", byDay(0.06), "the `SHARE` of their variants that are compared")
	// Were a result the toss of a coin, ten rounds would take it for a difference twice in a million times.
	rounds = flag.Int("rounds", 10, "in how many rounds a difference must show")
)

// byDay returns the share for each change. 'make nightly' compares all.
func byDay(share float64) float64 {
	if testkind.Nightly() {
		return 1
	}
	return share
}

// TestBehaviour runs the last release and the current program on the same inputs. It compares each command's status
// and stdout, and the final znodes and files. Messages may be reworded, but a silent success must stay silent, and a
// command may send at most twice as many requests. The current program must also pass every release's scripts.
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
			t.Fatalf("%s is no release", *oldRelease)
		}
	}
	last := all[len(all)-1]
	base := job{
		Old: built(t, string(last)), New: built(t, *newCommit), Changes: readFile(t, last.file("changes.txt")),
		Seed: *seed, Rounds: *rounds, Variants: *varyShare,
	}
	unused, err := parseChanges(base.Changes)
	must(t, err)
	var mu sync.Mutex // guards unused and finished
	planned, finished := 0, 0
	known := newKnownScripts(t)
	var running errgroup.Group
	running.SetLimit(8) // an input mostly waits
	defer running.Wait()
	for _, r := range slices.Backward(all) {
		base.Source = unpacked(t, r)
		inputs := scriptsOf(t, r, base.Source)
		if r == last {
			inputs = slices.Concat(idioms(t), inputs, transcriptsOf(t, base.Source), examplesOf(t, base.Source))
		}
		for _, in := range inputs {
			j := base
			j.Input = in
			j.Compare = r == last && (strings.HasPrefix(in.Name, "idioms/") || isSampled(*seed, in.Name, *inputShare))
			if isNew := known.add(in); !j.Compare && !isNew {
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
	must(t, running.Wait())
	if *inputShare >= 1 && *varyShare >= 1 && finished == planned { // -run and -skip can leave inputs out
		for _, c := range unused {
			t.Errorf("%s:%d: the entry accepts no difference; remove it, or add an idiom that shows the change", last.file("changes.txt"), c.line)
		}
	}
}

// TestAKnownBreakIsFound compares two releases, of which the second has lost grep's matches of \s across lines.
func TestAKnownBreakIsFound(t *testing.T) {
	j := jobOf(t, "44c269e", "37b91ebb", `zooctl create /a $'x\ny'`, `zooctl grep -l 'x\sy' /a`)
	if log, passed := j.run(t); passed || !strings.Contains(log, "$ zooctl grep") || strings.Contains(log, "$ zooctl create") {
		t.Errorf("want a failure for grep alone, got:%s", log)
	}
	j.Changes = "Used.\n    $ zooctl grep\n    status:\n    - 0\n    + 1\n    stdout:\n    - /a\n\n" +
		"Unused.\n    $ zooctl create\n    status:\n    - 0\n    + 1\n"
	log, passed := j.run(t)
	if !passed {
		t.Errorf("the listed difference fails:%s", log)
	}
	changes, err := parseChanges(j.Changes)
	must(t, err)
	if !slices.Equal(unusedIn(log, changes), changes[1:]) {
		t.Errorf("want only the second entry to be unused:%s", log)
	}
}

// TestRegressionsOutsideStdoutAreFound compares two releases whose differences show only on a terminal, on stderr
// or in the request count.
func TestRegressionsOutsideStdoutAreFound(t *testing.T) {
	j := jobOf(t, "37b91ebb", "77963e77")
	all := idioms(t)
	for name, reports := range map[string][]string{
		"idioms/interrupted_job": {"variant: on a terminal\n"},
		"idioms/idle_locks":      {"stderr:\n", "requests:\n"},
	} {
		j.Input = all[slices.IndexFunc(all, func(in input) bool { return in.Name == name })]
		j.Rounds = 1
		log, passed := j.run(t)
		for _, want := range reports {
			if passed || !strings.Contains(log, want) {
				t.Errorf("%s: want a failure with %q, got:%s", name, want, log)
			}
		}
	}
}

func TestAnInputReachesNothingOutsideItsSandbox(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer l.Close()
	j := jobOf(t, "37b91ebb", "37b91ebb")
	// Only a script has checks.
	j.Input.Script = fmt.Sprintf("! exec bash -c ': >/dev/tcp/%s'\n! exec test -w /var\nexec zooctl exists /\n",
		strings.Replace(l.Addr().String(), ":", "/", 1))
	if log, passed := j.run(t); !passed {
		t.Error(log)
	}
}

func jobOf(t *testing.T, old, now string, commands ...string) job {
	t.Helper()
	testkind.Target(t, "compat")
	needHistory(t)
	t.Parallel()
	return job{
		Input: input{Commands: commands, Patience: time.Minute}, Old: built(t, old), New: built(t, now), Source: t.TempDir(),
		Compare: true, Rounds: 2,
	}
}

// built returns the program of a commit, or of the working tree for "".
func built(t *testing.T, commit string) string {
	t.Helper()
	if commit != "" {
		return strings.TrimSpace(output(t, ".", "./build.sh", commit))
	}
	program := filepath.Join(t.TempDir(), "zooctl")
	output(t, root, "go", "build", "-buildvcs=false", "-ldflags=-s -w", "-o", program, "./cmd/zooctl")
	return program
}

// isSampled decides by the name alone, so that a further input leaves the sample of the others as it is.
func isSampled(seed uint64, name string, share float64) bool {
	h := fnv.New64a()
	h.Write([]byte(name))
	return rand.New(rand.NewPCG(seed, h.Sum64())).Float64() < share
}

// knownScripts has the checks of the scripts that run already, and the names of those that later releases have.
type knownScripts map[string]bool

func newKnownScripts(t *testing.T) knownScripts {
	t.Helper()
	known := knownScripts{}
	if !testkind.Nightly() { // 'make test' runs today's scripts
		for file := range strings.FieldsSeq(output(t, root, "git", "ls-files", "*testdata/script/*.txtar")) {
			known[checksOf(readFile(t, filepath.Join(root, file)))] = true
		}
	}
	return known
}

// add reports whether an input is a script whose checks need a run. The later releases come first. Their version of
// a script mostly repeats the earlier ones, which are left to 'make nightly'.
func (known knownScripts) add(in input) bool {
	checks := checksOf(in.Script)
	isNew := in.Script != "" && !known[checks] && (!known[in.Name] || testkind.Nightly())
	known[checks], known[in.Name] = true, true
	return isNew
}
