package cluster

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cluster/internal/sweep"
	"github.com/zooctl/zooctl/internal/proxy/fault"
	"github.com/zooctl/zooctl/localcluster"
)

// defaultRulePlaceholder is the value that --sweep gets when no rule is given. Help shows it as --sweep[=RULE].
const defaultRulePlaceholder = "RULE"

const sweepRuleHint = "repeat the flag for each fault, as in --sweep=expire --sweep='disconnect 2s write /app/**'; --sweep=all takes no operations or pattern"

// allFaults is the value of --sweep that selects every kind of fault.
const allFaults = "all"

// sweepFlags holds the flags of a sweep, which reruns the user's command once for each request and fault.
type sweepFlags struct {
	rules         sweepRules
	jobs          int
	requireFaults bool
}

func (f *sweepFlags) addTo(cmd *cobra.Command) {
	cmd.Flags().Var(&f.rules, "sweep", "rerun CMD for each combination of request and fault; RULE is all or a fault rule, and may be repeated")
	cmd.Flags().Lookup("sweep").NoOptDefVal = defaultRulePlaceholder
	cmd.Flags().IntVarP(&f.jobs, "jobs", "j", 1, "with --sweep, run up to `N` copies of CMD at once")
	cmd.Flags().BoolVar(&f.requireFaults, "require-faults", false, "with --sweep, fail if a write was never tested")
}

// sweepRules holds the values of the repeatable --sweep[=RULE] flag.
type sweepRules []string

// Set adds a rule without validating it. Validation happens in [sweepFlags.parse].
func (r *sweepRules) Set(text string) error {
	*r = append(*r, text)
	return nil
}

// Append, Replace and GetSlice implement pflag.SliceValue, which marks the flag as a list.
func (r *sweepRules) Append(text string) error { return r.Set(text) }

func (r *sweepRules) Replace(texts []string) error {
	*r = texts
	return nil
}

func (r *sweepRules) GetSlice() []string { return *r }

func (r *sweepRules) String() string { return strings.Join(*r, "; ") }

// Type returns "" so that help does not show the rule as a separate argument.
func (r *sweepRules) Type() string { return "" }

// parse returns the sweep that the command's flags describe. It also applies the defaults of --sweep=all to
// clusterSpec.
func (f *sweepFlags) parse(a *cli.App, cmd *cobra.Command, clusterSpec *localcluster.Spec) (*sweep.Sweep, error) {
	switch {
	case cmd.Flags().Changed("chaos"):
		return nil, cli.UsageErrorf(cmd, "--sweep cannot be used with --chaos, because each run must have exactly one fault")
	case f.jobs < 1:
		return nil, cli.UsageErrorf(cmd, "--jobs must be at least 1, got %d", f.jobs)
	case f.jobs > 1 && clusterSpec.Ports != nil:
		return nil, cli.UsageErrorf(cmd, "-j cannot be used with --ports, because parallel runs cannot listen on the same ports")
	case clusterSpec.TLS:
		return nil, cli.UsageErrorf(cmd, "--sweep cannot be used with --tls, because --sweep injects faults through a proxy that does not support TLS")
	case clusterSpec.Listen != "":
		return nil, cli.UsageErrorf(cmd, "--sweep cannot be used with --listen, because --sweep chooses its own loopback addresses")
	case clusterSpec.Ports != nil && len(clusterSpec.Ports) != clusterSpec.Size:
		return nil, cli.UsageErrorf(cmd, "--ports must list one port for each server: got %d, but -n is %d", len(clusterSpec.Ports), clusterSpec.Size)
	}

	s := &sweep.Sweep{Default: slices.Contains(f.rules, defaultRulePlaceholder), All: slices.Contains(f.rules, allFaults), Jobs: f.jobs, Ports: clusterSpec.Ports}
	if s.All && clusterSpec.ContainerInterval == 0 {
		// As in production, an empty container must survive a client's reconnect. Marking the flag as given adds
		// it to the reproduction commands.
		clusterSpec.ContainerInterval = time.Minute
		if err := cmd.Flags().Set("container-interval", clusterSpec.ContainerInterval.String()); err != nil {
			return nil, err
		}
	}

	// Use only an explicit --timeout as the time limit per run. An inherited ZOOCTL_TIMEOUT is meant for
	// single zooctl commands, and would make healthy runs look like hangs.
	if text := a.Line.Parsed().Value("timeout"); text != "" {
		var timeout cli.Duration
		if err := timeout.Set(text); err != nil {
			return nil, cli.UsageErrorf(cmd, "--timeout: %v", err)
		}
		s.Timeout = time.Duration(timeout)
	}

	for _, text := range f.rules {
		if text == defaultRulePlaceholder || text == allFaults {
			continue
		}
		rule, err := fault.Parse(text)
		if err == nil && rule.HasFrequency() {
			err = errors.New("remove the part of the rule that says when to inject the fault (such as 'once', 'at 2' or '5%'), because --sweep tries every matching request")
		}
		if err != nil {
			return nil, &cli.UsageError{Reason: fmt.Sprintf("--sweep %q: %v", text, err), Hint: sweepRuleHint}
		}
		s.Rules = append(s.Rules, rule)
	}

	return s, nil
}
