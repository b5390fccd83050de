package cluster

import (
	"cmp"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/internal/proxy/fault"
	"github.com/zooctl/zooctl/ops"
)

const tlsServersEnvVar = "ZOOCTL_TLS_SERVERS"

// reproCommand returns a shell command that reproduces this proxy run, with the seed if any rule is random.
// The command selects the ensemble explicitly, since the default in the user's shell may differ. Printing the
// global flags is safe, because a command line with a secret in a flag has already been rejected.
func (r *proxyRun) reproCommand(argv []string) string {
	words := slices.Concat([]string{"zooctl"}, r.app.Line.Parsed().Words)
	var line []string
	switch t, runLine := r.direct, r.app.Shell.Getenv(runLineEnvVar); {
	case runLine != "" && t.Context == "" && (r.usesServersIn(connectionStringEnvVars[0]) || r.usesServersIn(tlsServersEnvVar)):
		// The proxy runs inside 'cluster run', whose servers are temporary. Prefix that command line, so that
		// the reproduction starts new servers.
		line = append(line, render.Escape(runLine))
		words = slices.Concat(r.ensembleSetupPrefix(), []string{"zooctl"}, r.argsWithoutEnsembleFlags())
	case r.app.Line.Ensemble.Count() > 0:
	case t.Context != "":
		words = slices.Insert(words, 1, "--context", t.Context)
	case t.Cluster != "":
		words = slices.Insert(words, 1, "--cluster", t.Cluster)
	default:
		words = slices.Insert(words, 1, "--servers", t.String())
	}

	if slices.ContainsFunc(r.flags.rules, (*fault.Rule).IsRandom) && !r.cmd.Flags().Changed("fault-seed") {
		words = slices.Insert(words, len(words)-len(argv)-1, formatSeedFlag(r.flags.seed))
	}

	for _, word := range words {
		line = append(line, quoteForShell(word))
	}
	return strings.Join(line, " ")
}

// usesServersIn reports whether an environment variable lists all servers behind the proxy.
func (r *proxyRun) usesServersIn(variable string) bool {
	listed, _, err := ops.ParseServers(r.app.Shell.Getenv(variable))
	return err == nil && !slices.ContainsFunc(r.direct.Servers, func(server string) bool { return !slices.Contains(listed, server) })
}

// argsWithoutEnsembleFlags returns the proxy's command line without the flags that select its servers.
func (r *proxyRun) argsWithoutEnsembleFlags() []string {
	line := r.app.Line.Parsed()
	if r.app.Line.Ensemble.Count() == 0 {
		return line.Words
	}
	kept := slices.DeleteFunc(slices.Clone(line.Tokens), func(t token.Token) bool { return t.Is("servers") || t.Is("cluster") })
	return append([]string{r.cmd.Name()}, token.Join(kept)...)
}

// ensembleSetupPrefix returns a command prefix for a reproduction under 'cluster run'. The prefix selects the
// new ensemble's TLS ports and creates the chroot, if the original run used them. The result is nil if it
// used neither.
//
// The prefix runs sh, because the addresses are known only once the new ensemble is up. The chroot is passed
// as $0 so that the shell does not interpret it.
func (r *proxyRun) ensembleSetupPrefix() []string {
	var steps []string
	if r.usesServersIn(tlsServersEnvVar) {
		steps = append(steps, "ZOOCTL_SERVERS=$"+tlsServersEnvVar)
	}
	if r.direct.Chroot != "" {
		// Not advice: this zooctl command is part of the reproduction, so it need not be declared as a hint.
		steps = append(steps, `zooctl mkdir -p "$0" >/dev/null`, "ZOOCTL_SERVERS=$ZOOCTL_SERVERS$0")
	}

	if steps == nil {
		return nil
	}
	return []string{"sh", "-c", strings.Join(steps, " && ") + ` && exec "$@"`, cmp.Or(r.direct.Chroot, "sh")}
}
