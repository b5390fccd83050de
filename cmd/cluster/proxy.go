package cluster

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/proxy/fault"
)

// proxyFlags holds the flags of the proxy command.
type proxyFlags struct {
	listenAddress, logFile  string
	showSummary, showValues bool
	requireFaults           bool
	ruleTexts               []string
	rules                   []*fault.Rule
	seed                    uint64
}

func newProxy(a *cli.App) *cobra.Command {
	var p proxyFlags
	cmd := &cobra.Command{
		Use:   "proxy [--summary] [--fault RULE]… [-- CMD [ARG…]]",
		Short: "Show a client's requests, and inject faults",
		Long: `Show what a program asks of ZooKeeper, and test it with lost replies and other faults.

The proxy opens a port for each server. It prints each request with its result and latency, each
watch event and each session change, but never passwords or SASL tokens. It is not for production.
The TLS flags are for the servers; clients log in by themselves. Writes are refused if the connection
is read-only, or protected and without --yes.

Without CMD, it prints the connection string and then the trace, until you interrupt it. With CMD,
the trace goes to stderr unless --quiet is set, and the proxy exits as CMD does, even if the trace
cannot be written. CMD finds the proxy in ZOOCTL_SERVERS, ` + strings.Join(connectionStringEnvVars, ", ") + `,
and the servers themselves in ` + target.EnvDirect + `.

A RULE is ` + fault.Grammar + `.
'zooctl help faults' lists the faults, such as lose-reply and expire.

Exit codes:
  1   with --require-faults, a rule has never fired`,
		Example: `  zooctl proxy -- ./app
  zooctl proxy --listen 3181 --summary
  zooctl proxy --require-faults --fault 'lose-reply create /locks/** once' -- pytest`,
		GroupID:     cli.GroupHealth,
		Annotations: spec.MayWrite(spec.Program, spec.Exits(exit.No, exit.CannotCreate)),
		RunE: func(cmd *cobra.Command, args []string) error {
			before, argv, err := cli.CutAtDash(cmd, args)
			if err == nil {
				err = p.validate(cmd, before, a.Shell.Getenv)
			}
			if err != nil {
				return err
			}
			return runProxy(a, cmd, &p, argv)
		},
	}
	f := cmd.Flags()
	f.StringVar(&p.listenAddress, "listen", "", "`ADDRESS`: listen at this PORT or HOST:PORT, and at the next ports for further servers (default: free ports on loopback)")
	f.BoolVar(&p.showSummary, "summary", false, "in place of the trace, print figures by operation and path at the end, and name polling and herds")
	f.BoolVar(&p.showValues, "values", false, "show the values that are read and written")
	spec.FileVar(f, &p.logFile, "log", "", "`FILE`: append the trace to this file, also with --summary")
	f.StringArrayVar(&p.ruleTexts, "fault", nil, "`RULE`: disturb the requests that match; may be repeated")
	f.Uint64Var(&p.seed, "fault-seed", 0, "`N`: the seed from which rules with P% choose their requests (default: $"+fault.SeedEnvVar+", or random)")
	f.BoolVar(&p.requireFaults, "require-faults", false, "fail if a rule has never fired, since the run has then not tested it")
	cli.LeftoversFlag(a, cmd)
	return cmd
}

// validate checks the flags and parses the fault rules. It also picks a random seed if --fault-seed is not
// given. The positional arguments that precede "--" are passed in before, and are always an error.
func (p *proxyFlags) validate(cmd *cobra.Command, before []string, getenv func(string) string) (err error) {
	f := cmd.Flags()
	switch {
	case len(before) > 0 && f.Changed("fault") && cmd.ArgsLenAtDash() >= 0:
		return cli.UsageErrorf(cmd, "unexpected argument %q before --; quote the rule so that it is one argument", before[0])
	case len(before) > 0:
		return cli.UsageErrorf(cmd, "unexpected argument %q; a command goes after --, servers go after -z, and a --fault rule must be quoted", before[0])
	case f.Changed("log") && (p.logFile == "" || p.logFile == "-"):
		return cli.UsageErrorf(cmd, "--log requires a file name")
	case f.Changed("fault-seed") && p.ruleTexts == nil:
		return cli.UsageErrorf(cmd, "--fault-seed needs --fault")
	case p.requireFaults && p.ruleTexts == nil:
		return cli.UsageErrorf(cmd, "--require-faults needs --fault")
	case p.showValues && p.showSummary && p.logFile == "":
		return cli.UsageErrorf(cmd, "--values applies only to the trace, which --summary turns off; add --log FILE to get both")
	case cmd.Flag("fenced").Value.String() == "true":
		return cli.UsageErrorf(cmd, "--fenced cannot be used with the proxy, because it forwards writes unchanged")
	}
	for _, text := range p.ruleTexts {
		rule, err := fault.Parse(text)
		if bad, ok := errors.AsType[*fault.SyntaxError](err); ok {
			return &cli.UsageError{Reason: fmt.Sprintf("--fault %q: %s", text, bad.Reason), Hint: "for example: --fault '" + bad.Example + "'"}
		}
		p.rules = append(p.rules, rule)
	}
	if !f.Changed("fault-seed") {
		if p.seed, err = fault.DefaultSeed(getenv); err != nil {
			return cli.UsageErrorf(cmd, "%v", err)
		}
	}
	return nil
}
