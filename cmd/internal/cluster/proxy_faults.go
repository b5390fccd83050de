package cluster

import (
	"fmt"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/proxy/fault"
	"github.com/zooctl/zooctl/internal/proxy/traffic"
)

// reportFaults prints how often each --fault rule fired. It returns an error if a rule that must fire
// never did. If the user's command failed, the caller passes its argv, and reportFaults also prints the
// injected faults and a command that reproduces them.
func (r *proxyRun) reportFaults(failed []string) (unfiredErr error) {
	report := r.cfg.Faults.Report()
	for _, t := range report.Tallies {
		text := "--fault '" + t.Rule.Text + "' " + t.String()
		if t.HasFired() {
			r.app.IO.Notice(text)
			continue
		}

		if t.Matched == 0 {
			text += r.whyNoMatch(t.Rule)
		}
		r.app.IO.Warn(text) // warn, because the run has not tested this fault even if it passed
		if r.mustFire(t.Rule) {
			unfiredErr = cli.Exit(exit.No)
		}
	}

	if failed != nil && report.Total > 0 {
		r.app.IO.Warn("the command failed after the proxy injected the faults that are listed below")
		fmt.Fprintf(r.app.IO.Err, "%sto repeat them:\n  %s\n", formatFaults(report), r.reproCommand(failed))
	}
	if failed == nil && unfiredErr != nil {
		r.app.IO.Warn("the run fails, because at least one --fault rule has never fired; to allow that, pass --require-faults=false")
	}
	return unfiredErr
}

// mustFire reports whether the run fails if rule never fires.
func (r *proxyRun) mustFire(rule *fault.Rule) bool {
	if r.cmd.Flags().Changed("require-faults") {
		return r.flags.requireFaults
	}

	// The faults of an outer sweep or proxy can keep a rule from firing, and so can chance.
	isNested := r.app.Shell.Getenv(target.EnvDirect) != ""
	hasCommand := r.cmd.ArgsLenAtDash() >= 0
	return hasCommand && !isNested && !rule.IsRandom()
}

// whyNoMatch returns possible reasons why a rule matched no request, as a message suffix.
func (r *proxyRun) whyNoMatch(rule *fault.Rule) (reasons string) {
	if r.direct.Chroot != "" && rule.Pattern() != "" {
		reasons += "; fault rules are matched against the full path, including the chroot " + r.direct.Chroot
	}
	if r.cfg.ReadOnly {
		reasons += "; rules do not see the writes that the proxy refuses"
	}
	return reasons
}

func formatFaults(report fault.Report) string {
	var list strings.Builder
	if shown := int64(len(report.Recent)); shown < report.Total {
		fmt.Fprintf(&list, "the last %d of %d faults:\n", shown, report.Total)
	} else {
		list.WriteString("the faults:\n")
	}
	for _, f := range report.Recent {
		request := render.Escape(strings.TrimSpace(traffic.OpName(f.Op) + " " + f.Path))
		fmt.Fprintf(&list, "  %s  %s  %s  (match %d, session %#x)\n", f.Time.Format("15:04:05.000"), f.Rule.Action, request, f.Match, uint64(f.Session))
	}
	return list.String()
}

func formatSeedFlag(seed uint64) string { return fmt.Sprint("--fault-seed=", seed) }
