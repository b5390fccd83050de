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

	"github.com/zooctl/zooctl/internal/text/shellquote"
)

var quote = shellquote.Quote

// trial is a job in its sandbox.
type trial struct {
	job
	t        *testing.T
	changes  []*change
	chroot   string // of the input as it is written
	size     int    // of the ensemble
	reaps    bool
	messages []string // files to which the input sends stderr

	probes []probe
	shapes map[string]bool // of the commands that have been considered for probes

	compared, byChance, listed int
}

var (
	needsEnsemble = regexp.MustCompile(`ENSEMBLE|'reconfig |zooctl (admin|config|doctor|health|proxy|reconfig|sessions|top)\b`)
	needsReaping  = regexp.MustCompile(`(?s)(--container|ttl).*(--gone|until ! zooctl|while zooctl exists)`)
	stderrFile    = regexp.MustCompile(`(?:2|&)>>? *([\w.-]+)|> *([\w.-]+) 2>&1|--log[ =]([\w.-]+)`)
	// background finds an & that is no part of && or of a redirection.
	background = regexp.MustCompile(`[^&>|]&(\w+&)?(\s|$|['")])`)
)

// runJob is the test in a sandbox.
func runJob(t *testing.T) {
	r := &trial{t: t, size: 1, shapes: map[string]bool{}}
	must(t, json.NewDecoder(os.Stdin).Decode(&r.job))
	furnishSandbox(t, r.job)
	debug.SetGCPercent(800) // each start of a server reads its log
	var err error
	r.changes, err = parseChanges(r.Changes)
	must(t, err)
	in := r.Input
	if r.reaps = needsReaping.MatchString(in.Script); needsEnsemble.MatchString(in.Script) {
		r.size = 3
	}
	otherRoot, variant := "/chroot", "under a chroot"
	if in.Script != "" {
		r.chroot, otherRoot, variant = otherRoot, "", "without a chroot"
	}
	text := in.Script + strings.Join(in.Commands, "\n") + strings.Join(in.Examples, "\n")
	for _, found := range stderrFile.FindAllStringSubmatch(text, -1) {
		r.messages = append(r.messages, found[1]+found[2]+found[3])
	}

	if !r.Compare {
		r.runInput(newProgram, r.chroot, 0, false)
		return
	}
	r.compare("as written", func(round int) []difference {
		old := r.runInput(oldProgram, r.chroot, round, round == 0)
		return differences(old, r.runInput(newProgram, r.chroot, round, false))
	})
	// A script with work in the background may wait for ever for what only its own root gives.
	if in.Examples == nil && !background.MatchString(in.Script) && r.isSampled(variant) {
		r.compare(variant, func(round int) []difference {
			return differences(r.runInput(oldProgram, otherRoot, round, false), r.runInput(newProgram, otherRoot, round, false))
		})
	}
	for _, p := range r.probes {
		r.compareVariants(p)
	}
	t.Logf("%d comparisons; %d differences are listed, and %d are chance", r.compared, r.listed, r.byChance)
}

func (r *trial) isSampled(what string) bool {
	return isSampled(r.Seed, r.Input.Name+" "+what, r.Variants)
}

// runInput runs the whole input from the start. With collect, it also saves the state before the commands
// whose variants will run.
func (r *trial) runInput(program, chroot string, round int, collect bool) *result {
	must(r.t, errors.Join(os.RemoveAll(stateDir), os.MkdirAll(homeDir, 0o700)))
	useProgram(r.t, program)
	s := startServers(r.t, r.size, r.reaps)
	defer s.stop()
	s.createRoot(chroot)
	ensemble := strings.Join(s.addresses, ",")
	variables := map[string]string{
		"PATH": os.Getenv("PATH"), "HOME": homeDir, "TMPDIR": homeDir, "ZOOCTL_SERVERS": ensemble + chroot, "ENSEMBLE": ensemble,
		"VIA": "cli", "ENGINE": "embedded", "REPOSITORY": sourceDir, "DATADIRS": sourceDir + "/testdata/datadir",
	}
	res := &result{}
	if r.Input.Script != "" {
		script := &scriptRun{trial: r, servers: s, result: res, variables: variables, collect: collect}
		if log, passed := script.run(); !passed && program == newProgram && chroot == r.chroot {
			r.t.Errorf("a check of the script fails:\n%s", log)
		}
	} else {
		variables["PWD"] = homeDir
		setVariables(r.t, variables)
		for i, command := range r.Input.Commands {
			if r.Input.Examples == nil { // otherwise it is their fixture
				collect = collect && r.addProbe(command, false)
			}
			o := s.bash(command, patienceIn(round, r.Input.Patience))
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

// patienceIn grows with the round, so that a slow command is not taken for a waiting one each time.
func patienceIn(round int, first time.Duration) time.Duration { return first << min(round, 3) }

// unlisted returns the differences that changes.txt does not accept, and prints which entries were used.
func (r *trial) unlisted(variant string, all []difference) []difference {
	left, used := applyChanges(r.changes, r.Input.Name, variant, all)
	for _, c := range slices.Compact(used) {
		fmt.Print(c.usageNote())
	}
	return left
}

// compare reports the differences that are neither listed nor chance. It is chance if in some round the release gives
// another result than at first, or the two programs agree.
func (r *trial) compare(variant string, run func(round int) []difference) {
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
				r.byChance++
				if testing.Verbose() {
					r.t.Logf("chance: %s", d.report(heading))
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
		r.t.Errorf("the programs differ, and changes.txt does not say why:%s", text.String())
	}
}
