package admin

import (
	"cmp"
	"context"
	"encoding/json"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/admin/internal/sessions"
	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/ops/doctor"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/text/plaintext"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

const saveBaseline hints.Hint = "run `zooctl doctor -o json > FILE` to save a baseline"

// doctorFlags are the flags of doctor.
type doctorFlags struct {
	deep                      bool
	explain, baseline, whatIf string
	sources                   sourceFlags
}

func newDoctor(a *cli.App) *cobra.Command {
	var f doctorFlags
	cmd := &cobra.Command{
		Use:   "doctor [PATH]",
		Short: "Diagnose problems and risks in an ensemble",
		Long: `Check the servers, configuration, clients and znodes for problems. Each finding includes the
evidence and a suggested fix.

doctor makes no changes. To detect slow disks, it times transactions that change nothing. It reports
any diagnostic rules that it could not check. Specify PATH to examine only that subtree. Use -o wide
to see each rule's threshold and where the threshold comes from.

--whatif predicts whether the ensemble would keep serving if some servers failed. Specify "leader"
or a comma-separated list of server hosts, addresses or IDs. The prediction is "goes on", "stops" or
"cannot tell".

` + sourcesHelp + `

Exit codes:
  1   a finding is more severe than info, or --whatif predicts "stops" or "cannot tell"`,
		Example: `  zooctl doctor --context prod
  zooctl doctor --whatif lose=leader
  # Report only the findings that are new since an earlier run.
  zooctl doctor -o json > known.json; zooctl doctor --baseline known.json`,
		GroupID:     cli.GroupHealth,
		Annotations: spec.Reads(spec.Znode.Optional(), spec.ExitCodes(exit.No, exit.BadData)),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.run(a, cmd, args)
		},
	}

	flags := cmd.Flags()
	flags.BoolVar(&f.deep, "deep", false, "also check the ACL of every znode")
	flags.StringVar(&f.explain, "explain", "", "describe the diagnostic rule `RULE` and exit")
	spec.Choices(flags, "explain", ruleIDs()...)
	spec.FileVar(flags, &f.baseline, "baseline", "", "hide the findings of an earlier run, saved in `FILE` with -o json")
	flags.StringVar(&f.whatIf, "whatif", "", "`lose=SERVER`: predict the effect of losing servers")
	f.sources.register(flags)
	spec.RateFlag(cmd)

	return cmd
}

// run queries the servers and diagnoses the ensemble, unless --explain or --whatif asks for something else.
func (f *doctorFlags) run(a *cli.App, cmd *cobra.Command, args []string) error {
	if f.explain != "" {
		return explainRule(a, cmd, f.explain)
	}

	known, err := readBaseline(f.baseline)
	if err != nil {
		return err
	}
	lose, ok := strings.CutPrefix(f.whatIf, "lose=")
	if (!ok || lose == "") && f.whatIf != "" {
		return cli.UsageErrorf(cmd, "--whatif must have the form lose=SERVER, got %q", f.whatIf)
	}

	ctx, cancel := a.Sessions.WithTimeout(cmd.Context())
	defer cancel()
	cfg, err := a.Sessions.DialConfig(ctx, 0)
	if err != nil {
		return err
	}

	servers := doctor.Ask(ctx, f.sources.healthConfig(cfg), f.deep)
	if cmd.Context().Err() != nil || (ctx.Err() != nil && lose != "") {
		return context.Cause(ctx) // do not report servers as down because their queries were cancelled
	}
	if err := sessions.CheckAnyServing(ctx, servers.Sample); err != nil && ctx.Err() != nil {
		return &cli.Failure{Err: err, Hint: "--timeout expired, so the state of the ensemble is unknown"}
	}
	if ctx.Err() != nil {
		a.IO.ErrorWarning("warning: --timeout expired before all servers had answered, so the findings may describe a slow server as unavailable")
	}

	if lose != "" {
		return runWhatIf(a, cmd, servers, lose)
	}

	o := doctor.Options{Root: "/", Deep: f.deep, MaxBuffer: cfg.MaxBuffer, Known: known, InLine: recipes.InLine}
	if len(args) == 1 {
		o.Root = a.Shell.Path(args[0])
	}
	return runDoctor(a, cmd, servers, o, f.sources)
}

// runDoctor examines the tree and the servers. If no session can be opened, it examines only the servers.
func runDoctor(a *cli.App, cmd *cobra.Command, servers *doctor.Servers, o doctor.Options, sources sourceFlags) error {
	scope := reportScope{servers.Sample.Picture(), sources}
	if err := sessions.CheckAnyServing(cmd.Context(), servers.Sample); err != nil { // no session can be opened
		return cmp.Or(showReport(a, doctor.ExamineServers(servers, o), scope, false), err)
	}

	connected := false
	err := a.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
		connected = true
		report, err := doctor.Examine(ctx, conn, servers, o)
		if report == nil {
			return err
		}

		if servers.TimedOut {
			err = cmp.Or(err, failure.ErrTimedOut)
		}
		return cmp.Or(showReport(a, report, scope, err == nil), err, cli.Exit(min(int(report.Worst()), 1)))
	})

	if connected || err == nil {
		return err
	}
	return cmp.Or(showReport(a, doctor.ExamineServers(servers, o), scope, false), err)
}

// maxReportBytes is the size limit in bytes for a --baseline or --compare file.
const maxReportBytes = 64 << 20

// readBaseline reads the saved findings of an earlier run. It returns nil if name is empty.
func readBaseline(name string) ([]doctor.Finding, error) {
	if name == "" {
		return nil, nil
	}

	text, err := plaintext.ReadFile(name, maxReportBytes)
	if err != nil {
		return nil, cli.FileError("baseline", name, err)
	}

	var r doctor.Report
	if err := json.Unmarshal(text, &r); err != nil || r.Findings == nil {
		return nil, &cli.Failure{Op: "doctor", Err: errtext.New(cli.ErrInput, "--baseline %s: the file is not JSON output from an earlier run", name), Hint: saveBaseline.With()}
	}
	return r.Findings, nil
}

func ruleIDs() []string {
	var ids []string
	for _, rule := range doctor.Rules() {
		ids = append(ids, rule.ID)
	}
	return ids
}
