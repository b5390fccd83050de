package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/internal/chaos"
	"github.com/zooctl/zooctl/internal/proxy/fault"
	"github.com/zooctl/zooctl/internal/text/shellquote"
	"github.com/zooctl/zooctl/localcluster"
)

// randomSeedPlaceholder is the value that --chaos gets when no seed is given. Help shows it as --chaos[=SEED].
const randomSeedPlaceholder = "SEED"

// maxShownEvents is the number of recent faults and elections that printChaosReport prints. The file
// chaos.log contains all of them.
const maxShownEvents = 60

// chaosFlag implements the --chaos[=SEED] flag of 'cluster run', which injects random server faults while the
// user's command runs.
type chaosFlag struct {
	enabled bool
	seed    uint64
}

func (f *chaosFlag) addTo(cmd *cobra.Command) {
	cmd.Flags().Var(f, "chaos", "repeatedly kill, pause and isolate a minority of the servers; reuse a SEED to get the same sequence of faults")
	cmd.Flags().Lookup("chaos").NoOptDefVal = randomSeedPlaceholder
}

// Set parses the seed, or picks a random seed that is short enough to type.
func (f *chaosFlag) Set(text string) (err error) {
	f.enabled = true
	if text == randomSeedPlaceholder {
		f.seed = rand.Uint64N(1_000_000)
		return nil
	}
	if f.seed, err = strconv.ParseUint(text, 10, 64); err != nil {
		return errors.New("must be a non-negative integer, which is used as the random seed")
	}
	return nil
}

func (f *chaosFlag) String() string {
	if !f.enabled {
		return ""
	}
	return strconv.FormatUint(f.seed, 10)
}

// Type returns "" so that help does not show the seed as a separate argument.
func (f *chaosFlag) Type() string { return "" }

// withSeed adds the seed to env. Proxies that the command starts use it too, so one seed reproduces the whole
// run.
func (f *chaosFlag) withSeed(env []string) []string {
	if !f.enabled {
		return env
	}
	env = slices.DeleteFunc(env, func(entry string) bool { return strings.HasPrefix(entry, fault.SeedEnvVar+"=") })
	return append(env, fault.SeedEnvVar+"="+f.String())
}

// start injects faults into c in the background. The returned function stops the injection and returns its
// report, or nil if --chaos was not given.
func (f *chaosFlag) start(ctx context.Context, a *cli.App, c *localcluster.Cluster, status localcluster.Status) (stop func() *chaos.Report) {
	if !f.enabled {
		return func() *chaos.Report { return nil }
	}

	canPartition := status.Engine == "embedded"
	kinds := "killed or paused"
	if canPartition {
		kinds = "killed, paused or cut off"
	}
	a.IO.Notice(fmt.Sprintf("--chaos=%d: while the command runs, random servers are %s, but never a majority at once", f.seed, kinds))

	run := chaos.Start(ctx, c, status, chaos.Schedule(f.seed, chaos.Minority(len(status.Servers), canPartition)))
	return func() *chaos.Report {
		report := run.Stop()
		if report.Err != nil {
			fmt.Fprintf(a.IO.Err, "zooctl: --chaos=%d stopped early: %s\n", f.seed, render.Escape(report.Err.Error()))
		}
		a.IO.Notice(fmt.Sprintf("--chaos=%d: injected faults: %d, leader elections: %d", f.seed, report.Faults, report.Elections))
		return &report
	}
}

// printChaosReport prints the faults and elections that occurred during a failed command, followed by
// reproLine, the shell command that reproduces them. If logDir is not empty, it also writes the events to
// chaos.log in that directory.
func printChaosReport(a *cli.App, report *chaos.Report, logDir, reproLine string) {
	var lines []string
	for _, e := range report.Events {
		since := e.Time.Sub(report.Events[0].Time)
		lines = append(lines, fmt.Sprintf("  %s %8.3fs  %s\n", e.Time.Format("15:04:05.000"), since.Seconds(), e.Text))
	}

	kept := logDir != "" && os.WriteFile(filepath.Join(logDir, "chaos.log"), []byte(strings.Join(lines, "")), 0o600) == nil
	heading := "the faults and elections:"
	if kept && len(lines) > maxShownEvents {
		heading = "the last faults and elections (see chaos.log in that directory for the rest):"
		lines = lines[len(lines)-maxShownEvents:]
	}
	fmt.Fprintf(a.IO.Err, "%s\n%sto repeat the schedule:\n  %s\n", heading, strings.Join(lines, ""), reproLine)
}

// reproCommand returns a shell command that reproduces this run, including its seed. It omits the global
// flags, because they do not affect the ensemble and may contain a password. It also omits the flags in omit.
func reproCommand(cmd *cobra.Command, argv []string, omit ...string) string {
	words := []string{"zooctl", "cluster", "run", "-n", cmd.Flag("size").Value.String()}
	cmd.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
		if f.Changed && f.Name != "size" && !slices.Contains(omit, f.Name) {
			words = append(words, "--"+f.Name+"="+quoteForShell(f.Value.String()))
		}
	})
	words = append(words, "--")
	for _, word := range argv {
		words = append(words, quoteForShell(word))
	}
	return strings.Join(words, " ")
}

// quoteForShell quotes a word so that it can be pasted into a shell. If the word contains unprintable
// characters other than newlines, it uses $'…' with escapes.
func quoteForShell(word string) string {
	if flat := strings.ReplaceAll(word, "\n", ""); render.Escape(flat) == flat {
		return shellquote.Word(word)
	}

	var quoted strings.Builder
	for _, b := range []byte(word) {
		if b < ' ' || b > '~' || b == '\'' || b == '\\' {
			fmt.Fprintf(&quoted, `\x%02x`, b)
		} else {
			quoted.WriteByte(b)
		}
	}
	return "$'" + quoted.String() + "'"
}
