package compat

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/text/shellquote"
)

var quote = shellquote.Quote

// jobRunner runs one test case with a released zooctl binary and with the current build, and compares the results.
type jobRunner struct {
	job
	t                *testing.T
	changes          []*change
	chroot           string // the chroot in which the test case runs by default
	size             int    // the number of servers
	cleansContainers bool
	stderrFiles      []string // files to which the input sends stderr
	scriptTimeout    time.Duration

	probes []probe
	shapes map[string]bool // the combinations of subcommand, flags and argument count seen so far

	compared, unreproducible, listed int
}

var (
	needsEnsemble         = regexp.MustCompile(`ENSEMBLE|# servers: 3|'reconfig |zooctl (admin|config|doctor|health|proxy|reconfig|sessions|top)\b`)
	needsContainerCleanup = regexp.MustCompile(`(?s)(--container|ttl).*(--gone|until ! zooctl|while zooctl exists)`)
	stderrFile            = regexp.MustCompile(`(?:2|&)>>? *([\w.-]+)|> *([\w.-]+) 2>&1|--log[ =]([\w.-]+)`)
	// background matches the shell's & operator, but not && or a redirection.
	background = regexp.MustCompile(`[^&>|]&(\w+&)?(\s|$|['")])`)
)

// runJob reads one backward compatibility test case from stdin and runs it. It is called in a sandboxed child process
// of the test binary.
func runJob(t *testing.T) {
	r := &jobRunner{t: t, size: 1, scriptTimeout: testwait.Timeout, shapes: map[string]bool{}}
	require.NoError(t, json.NewDecoder(os.Stdin).Decode(&r.job))
	setUpSandbox(t, r.job)
	debug.SetGCPercent(800) // servers restart often, and replaying their logs creates much garbage

	var err error
	r.changes, err = parseChanges(r.Changes)
	require.NoError(t, err)

	in := r.Input
	if r.cleansContainers = needsContainerCleanup.MatchString(in.Script); needsEnsemble.MatchString(in.Script) {
		r.size = 3
	}
	otherRoot, variant := "/chroot", "under a chroot"
	if in.Script != "" {
		r.chroot, otherRoot, variant = otherRoot, "", "without a chroot"
	}

	text := in.Script + strings.Join(in.Commands, "\n") + strings.Join(in.Examples, "\n")
	for _, found := range stderrFile.FindAllStringSubmatch(text, -1) {
		r.stderrFiles = append(r.stderrFiles, found[1]+found[2]+found[3])
	}

	if in.Unreleased {
		r.compareUnreleased()
		return
	}
	if !r.Compare {
		r.runInput(newProgram, r.chroot, 0, false)
		return
	}

	r.compare("as written", func(round int) []difference {
		old := r.runInput(oldProgram, r.chroot, round, round == 0)
		return differences(old, r.runInput(newProgram, r.chroot, round, false))
	})

	// Compare the two zooctl builds a second time, so that the test case runs both with and without a chroot. Skip
	// scripts with background commands, because changing the chroot could make those scripts hang.
	if in.Examples == nil && !background.MatchString(in.Script) && r.isSampled(variant) {
		r.compare(variant, func(round int) []difference {
			return differences(r.runInput(oldProgram, otherRoot, round, false), r.runInput(newProgram, otherRoot, round, false))
		})
	}

	for _, name := range in.Always {
		assert.True(t, r.hasVariant(name), "the directive '# always: %s' must match a variant", name)
	}
	for _, p := range r.probes {
		r.compareVariants(p)
	}

	t.Logf("%d comparisons; %d differences are listed, and %d are not reproducible", r.compared, r.listed, r.unreproducible)
}

func (r *jobRunner) hasVariant(name string) bool {
	return slices.ContainsFunc(r.probes, func(p probe) bool {
		return slices.ContainsFunc(p.variants, func(v variant) bool { return v.name == name })
	})
}

func (r *jobRunner) isSampled(what string) bool {
	return isSampled(r.Seed, r.Input.Name+" "+what, r.Variants)
}

// runInput starts new servers and runs the commands of the test case with the given zooctl binary. If "collect" is
// true, it saves the state that precedes a command, so that the command can later be rerun alone.
func (r *jobRunner) runInput(program, chroot string, round int, collect bool) *result {
	require.NoError(r.t, errors.Join(os.RemoveAll(stateDir), os.MkdirAll(homeDir, 0o700)))
	useProgram(r.t, program)
	s := startServers(r.t, r.size, r.cleansContainers)
	defer s.stop()
	s.createRoot(chroot)

	ensemble := strings.Join(s.addresses, ",")
	variables := map[string]string{
		"PATH": os.Getenv("PATH"), "HOME": homeDir, "TMPDIR": homeDir, "ZOOCTL_SERVERS": ensemble + chroot, "ENSEMBLE": ensemble,
		"VIA": "cli", "ENGINE": "embedded", "REPOSITORY": sourceDir, "DATADIRS": sourceDir + "/testdata/datadir",
	}
	for i := 1; i <= 9; i++ {
		variables[fmt.Sprint("PORT", i)] = fmt.Sprint(19000 + i) // the sandbox has its own network namespace
	}

	res := &result{}
	if r.Input.Script != "" {
		script := &scriptRun{jobRunner: r, servers: s, result: res, variables: variables, collect: collect}
		mustPass := program == newProgram && chroot == r.chroot && !r.Input.Unreleased // 'make test' checks unreleased scripts
		if log, passed := script.run(); !passed && mustPass {
			r.t.Errorf("the released script fails with the current build:\n%s", log)
		}
	} else {
		variables["PWD"] = homeDir
		setVariables(r.t, variables)
		for i, command := range r.Input.Commands {
			if r.Input.Examples == nil { // in a test of help examples, Commands holds only setup steps
				collect = collect && r.addProbe(command, false)
			}
			o := s.bash(command, timeoutForRound(round, r.Input.IdleTimeout))
			o.racy = slices.ContainsFunc(r.Input.Commands[:i], background.MatchString)
			res.addCommand(command, o)
		}
		for _, example := range r.Input.Examples {
			if collect {
				r.addProbe(example, true)
			}
		}
	}

	r.addState(res, s)
	return res
}

// timeoutForRound returns the timeout for the given repetition of a test case. The timeout doubles with each
// repetition, up to 8 times its initial value, so that a slow command gets enough time to finish.
func timeoutForRound(round int, first time.Duration) time.Duration { return first << min(round, 3) }

// unlisted filters the differences between two zooctl builds, dropping those that changes.txt declares intentional. It
// prints a line for each matching entry of that file, so that unused entries can be detected.
func (r *jobRunner) unlisted(variant string, all []difference) []difference {
	left, used := applyChanges(r.changes, r.Input.Name, variant, all)
	for _, c := range slices.Compact(used) {
		fmt.Print(c.usageNote())
	}
	return left
}

// compare fails the test if the current zooctl build behaves differently from the released one. The callback runs both
// builds and returns their differences. A difference is ignored if changes.txt lists it as intentional, or if it does
// not recur each time the callback is rerun.
func (r *jobRunner) compare(variant string, run func(round int) []difference) {
	r.compared++
	heading := "input: " + r.Input.Name + "\nvariant: " + variant + "\n"
	found := run(0)
	left := r.unlisted(variant, found)
	r.listed += len(found) - len(left)

	for round := 1; round < r.Rounds && left != nil; round++ {
		var lasting []difference
		found = r.unlisted(variant, run(round))
		for _, d := range left {
			if d.isAmong(found) {
				lasting = append(lasting, d)
			} else {
				r.unreproducible++
				if testing.Verbose() {
					r.t.Logf("not reproducible: %s", d.report(heading))
				}
			}
		}
		left = lasting
	}

	if left != nil {
		var text strings.Builder
		for _, d := range left {
			fmt.Fprintf(&text, "\n%s", d.report(heading))
		}
		r.t.Errorf("the current build differs from the release in ways that changes.txt does not list:%s", text.String())
	}
}
