// Command bench benchmarks the embedded ensemble against Apache ZooKeeper in a single run. It prints Markdown
// tables or writes them into a documentation page.
//
// Method:
//
//   - Both engines have the same setup: three server processes on loopback, started by localcluster, with
//     data in the temporary directory and fsync enabled. They get the same clients, six connections spread
//     over the servers, and 100-byte values. While one engine is measured, the other is idle or stopped.
//   - Before speed is compared, the servers are warmed up until their CPU time per request stops falling.
//     The chores, curator, failover and reaction benchmarks skip this warm-up.
//   - Rounds alternate between the engines. A reported ratio is the median of the per-round ratios, with the
//     minimum and maximum in parentheses.
//   - A failed operation aborts the run, so results never include errors. The exceptions are writes during
//     a failover, which are expected to fail.
//   - Each section of the page is replaced atomically after its last measurement.
//   - The ensembles are temporary and never outlive this process.
//
// The embedded servers are child processes of this program. There are no pass or fail thresholds. Absolute
// numbers depend on the machine, which also runs the load generator, so only the ratios are meaningful.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/localcluster"
)

// minRounds is the default for -rounds, and its minimum with -readme. Some sections limit their rounds
// further.
const minRounds = 5

// options are the parsed flags.
type options struct {
	resultsFile  string        // file to write the table into; "" is standard output
	rounds       int           // how often each engine is measured
	engines      []string      // server implementations in measurement order; ratios are first / second
	apacheDir    string        // Apache ZooKeeper directory; "" means detect it
	zooctl       string        // the program whose commands are measured; "" builds it
	only         []string      // parts to measure; nil selects all except optInParts
	duration     time.Duration // how long each operation is measured in a round
	skipWarmUp   bool          // skip the warm-up of the servers
	runs         int           // how often each command is run
	idleDuration time.Duration // how long to measure the load of an idle fleet
	fleets       string        // regular expression that selects rows of the "fleet" and "reaction" benchmarks
}

// The names of the benchmarks ("parts") that -only can select. The first group runs by default. The second
// group runs only on request.
const (
	partClients  = "clients"
	partReady    = "ready"
	partMemory   = "memory"
	partFailover = "failover"
	partCommands = "commands"
	partFixtures = "fixtures"
	partSweep    = "sweep"

	partJobs     = "jobs"
	partKeys     = "keys"
	partWalks    = "walks"
	partChores   = "chores"
	partWorkers  = "workers"
	partDisk     = "disk"
	partProxy    = "proxy"
	partFleet    = "fleet"
	partCurator  = "curator"
	partReaction = "reaction"
)

func allParts() []string {
	return append([]string{partClients, partReady, partMemory, partFailover, partCommands, partFixtures, partSweep}, optInParts()...)
}

func optInParts() []string {
	return []string{partJobs, partKeys, partWalks, partChores, partWorkers, partDisk, partProxy, partFleet, partCurator, partReaction}
}

func main() {
	if code, ok := localcluster.Child(); ok {
		os.Exit(code)
	}

	opts, err := parseFlags(os.Args[1:])
	if errors.Is(err, flag.ErrHelp) {
		return
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(64)
	}

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err = benchNewestApache(ctx, opts)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

func parseFlags(args []string) (options, error) {
	var o options
	var engines, only string
	fs := flag.NewFlagSet("bench", flag.ContinueOnError)
	fs.StringVar(&o.resultsFile, "readme", "", "comma-separated `files` to replace the figures in, instead of printing them")
	fs.IntVar(&o.rounds, "rounds", minRounds, "how often each engine is measured")
	fs.StringVar(&engines, "engines", "embedded,apache", "what to measure, in the order of a round")
	fs.StringVar(&o.apacheDir, "dist", "", "`folder` of Apache ZooKeeper (default: the newest release that 'make tools' has downloaded)")
	fs.StringVar(&o.zooctl, "zooctl", "", "`program` whose commands are measured, such as an earlier release; the servers stay those of this source")
	fs.StringVar(&only, "only", "", "parts to measure: "+strings.Join(allParts(), ",")+" (default: all except "+strings.Join(optInParts(), ",")+")")
	fs.DurationVar(&o.duration, "duration", 3*time.Second, "how long each operation is measured in a round")
	fs.BoolVar(&o.skipWarmUp, "cold", false, "skip the warm-up of the servers, for a quick trial")
	fs.DurationVar(&o.idleDuration, "idle", time.Minute, "how long an idle fleet is watched")
	fs.StringVar(&o.fleets, "fleets", "", "measure only the fleets whose title and size match this `regexp`, such as 'shard.* 200$'")
	fs.IntVar(&o.runs, "runs", 60, "how often each command is run")
	if err := fs.Parse(args); err != nil {
		return o, err
	}

	o.engines = strings.Split(engines, ",")
	if only != "" {
		o.only = strings.Split(only, ",")
	}
	for _, p := range o.only {
		if !slices.Contains(allParts(), p) {
			return o, fmt.Errorf("unknown benchmark %q; -only accepts %s", p, strings.Join(allParts(), ", "))
		}
	}

	switch {
	case fs.NArg() > 0:
		return o, fmt.Errorf("unexpected argument %q", fs.Arg(0))
	case len(o.engines) > 2 || slices.ContainsFunc(o.engines, func(e string) bool { return e != engineEmbedded && e != engineApache }):
		return o, fmt.Errorf("-engines %s: want embedded, apache or both", engines)
	case o.rounds < 1 || o.runs < 1 || o.duration <= 0 || o.idleDuration <= 0:
		return o, errors.New("counts and durations must be above 0")
	case o.resultsFile != "" && o.fleets != "":
		return o, errors.New("-readme replaces whole tables, so it cannot be used with -fleets")
	case o.resultsFile != "" && o.zooctl != "":
		return o, errors.New("-readme cannot be used with -zooctl, because it records the results of this checkout")
	case o.resultsFile != "" && (o.skipWarmUp || o.rounds < minRounds):
		return o, fmt.Errorf("-readme requires at least %d rounds and cannot be used with -cold", minRounds)
	case o.resultsFile != "" && !slices.Equal(o.engines, []string{engineEmbedded, engineApache}):
		return o, errors.New("-readme requires both engines, so it cannot be used with -engines")
	}
	return o, o.checkWholeSections()
}

// wants reports whether a part is to be measured.
func (o *options) wants(part string) bool {
	return (o.only == nil && !slices.Contains(optInParts(), part)) || slices.Contains(o.only, part)
}

// wantsAny reports whether one of several parts is to be measured.
func (o *options) wantsAny(parts ...string) bool { return slices.ContainsFunc(parts, o.wants) }

// benchNewestApache calls bench with the newest Apache ZooKeeper, unless the options name a distribution or need none.
func benchNewestApache(ctx context.Context, o options) (err error) {
	needsApache := slices.Contains(o.engines, engineApache) ||
		slices.ContainsFunc([]string{"chores", "curator", "disk", "fleet", "walks"}, func(part string) bool {
			return slices.Contains(o.only, part)
		})
	if o.apacheDir == "" && needsApache {
		if o.apacheDir, err = os.MkdirTemp("", "zooctl-bench-"); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, os.RemoveAll(o.apacheDir)) }()

		if err := assembleDistribution(o.apacheDir, apacheJarDir); err != nil {
			return err
		}
	}
	return bench(ctx, o, os.Stdout, os.Stderr)
}

// bench runs the selected measurements, and prints the results or writes them to the -readme file.
func bench(ctx context.Context, o options, out, stderr io.Writer) error {
	wanted := slices.DeleteFunc(sections(), func(s section) bool { return !o.wantsAny(s.parts...) })
	pages := strings.Split(o.resultsFile, ",")
	if o.resultsFile != "" { // fail before measuring if the results cannot be written
		for _, s := range wanted {
			if _, err := findPage(pages, s.name()); err != nil {
				return err
			}
		}
	}

	for _, s := range wanted {
		text, err := s.measure(ctx, &o, stderr)
		if err == nil && o.resultsFile != "" {
			err = publishResults(pages, s.name(), text)
		} else if err == nil {
			_, err = fmt.Fprintln(out, text)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", s.name(), causeOf(ctx, err))
		}
	}
	return nil
}

// measureAll measures all engines in turn, for a number of rounds.
func measureAll(ctx context.Context, o *options, res *results, stderr io.Writer, measure ensembleBenchmark) error {
	for round := range o.rounds {
		for _, engine := range o.engines {
			began := time.Now()
			got, err := measure.runOn(ctx, o, engine)
			if err != nil {
				return fmt.Errorf("%s, round %d: %w", engine, round+1, causeOf(ctx, err))
			}
			res.add(engine, got)
			fmt.Fprintf(stderr, "round %d of %d: %s measured in %.0f s\n", round+1, o.rounds, got.title, time.Since(began).Seconds())
		}
	}
	return nil
}

// causeOf returns the cause of ctx if it is cancelled, and err otherwise.
func causeOf(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}
