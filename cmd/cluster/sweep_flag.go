package cluster

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/cluster/internal/sweep"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/internal/proxy/fault"
	"github.com/zooctl/zooctl/localcluster"
)

// defaultRulePlaceholder is the value that --sweep gets when no rule is given. Help shows it as --sweep[=RULE].
const defaultRulePlaceholder = "RULE"

const sweepRuleHint = "for example: --sweep='lose-reply write /app/**'"

// sweepFlag holds the fault rules from the repeatable --sweep[=RULE] flag. A sweep reruns the user's command
// once for each matching request, and injects a fault into that request.
type sweepFlag []string

func (f *sweepFlag) addTo(cmd *cobra.Command) {
	cmd.Flags().Var(f, "sweep", "rerun CMD for each combination of request and fault; RULE selects the combinations and may be repeated")
	cmd.Flags().Lookup("sweep").NoOptDefVal = defaultRulePlaceholder
}

// Set adds a rule without validating it. Validation happens in [sweepFlag.parse].
func (f *sweepFlag) Set(text string) error {
	*f = append(*f, text)
	return nil
}

// Append, Replace and GetSlice implement pflag.SliceValue, which marks the flag as a list.
func (f *sweepFlag) Append(text string) error { return f.Set(text) }

func (f *sweepFlag) Replace(texts []string) error {
	*f = texts
	return nil
}

func (f *sweepFlag) GetSlice() []string { return *f }

func (f *sweepFlag) String() string { return strings.Join(*f, "; ") }

// Type returns "" so that help does not show the rule as a separate argument.
func (f *sweepFlag) Type() string { return "" }

// parse returns the sweep that the command's flags describe.
func (f *sweepFlag) parse(cmd *cobra.Command, clusterSpec localcluster.Spec) (*sweep.Sweep, error) {
	switch {
	case cmd.Flags().Changed("chaos"):
		return nil, cli.UsageErrorf(cmd, "--sweep cannot be used with --chaos, because each run must have exactly one fault")
	case clusterSpec.TLS:
		return nil, cli.UsageErrorf(cmd, "--sweep cannot be used with --tls, because --sweep injects faults through a proxy that does not support TLS")
	case clusterSpec.Listen != "":
		return nil, cli.UsageErrorf(cmd, "--sweep cannot be used with --listen, because --sweep chooses its own loopback addresses")
	case clusterSpec.Ports != nil && len(clusterSpec.Ports) != clusterSpec.Size:
		return nil, cli.UsageErrorf(cmd, "--ports must list one port for each server: got %d, but -n is %d", len(clusterSpec.Ports), clusterSpec.Size)
	}
	s := &sweep.Sweep{Default: slices.Contains(*f, defaultRulePlaceholder), Ports: clusterSpec.Ports}
	// Use only an explicit --timeout as the time limit per run. An inherited ZOOCTL_TIMEOUT is meant for
	// single zooctl commands, and would make healthy runs look like hangs.
	if text := token.LineOf(cmd).Value("timeout"); text != "" {
		var timeout cli.Duration
		if err := timeout.Set(text); err != nil {
			return nil, cli.UsageErrorf(cmd, "--timeout: %v", err)
		}
		s.Timeout = time.Duration(timeout)
	}
	for _, text := range *f {
		if text == defaultRulePlaceholder {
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
