package cli

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/cmd/render"
)

// GlobalFlags binds the flags that every command takes. Only z, o and y are letters of global flags,
// so that commands can use the letters of zkCli.sh.
func (a *App) GlobalFlags(flags *pflag.FlagSet) {
	flags.StringVarP(&a.Line.Ensemble.Servers, "servers", "z", "", "ensemble with these `SERVERS`: HOST:PORT,…[/chroot]")
	flags.StringVar(&a.Line.Ensemble.Cluster, "cluster", "", "ensemble that is the local cluster `NAME`")
	flags.StringVar(&a.Line.Ensemble.Context, "context", "", "ensemble that the context `NAME` of the configuration describes")
	flags.StringArrayVar(&a.auth, "auth", a.auth, "identity, digest or sasl, as `SCHEME:@FILE`, SCHEME:env:VAR, or SCHEME to be asked for it; kerberos or kerberos:@KEYTAB; may be repeated")
	flags.StringVar(&a.defaultACL, "default-acl", a.defaultACL, "`ACL` of new znodes and recipes that are given none, such as auth::cdrwa; parent copies that of the parent")
	a.tls.flags(flags)
	a.kerberos.flags(flags)
	flags.Var(&a.maxBuffer, "maxbuffer", "the servers' jute.maxbuffer: the largest request that they take, as `BYTES` or 4m")
	flags.StringVarP(&a.Output, "output", "o", a.Output, "output `FORMAT`: "+strings.Join(render.Formats(), ", "))
	flags.BoolVarP(&a.Yes, "yes", "y", a.Yes, "answer every question with yes")
	flags.Var(&a.connectTimeout, "connect-timeout", "longest `TIME` to wait for a connection; if given, also to servers that refuse it")
	flags.Var(&a.sessionTimeout, "session-timeout", "`TIME` without contact after which the session expires")
	flags.Var(&a.timeout, "timeout", "longest `TIME` for the ZooKeeper work of the command; never for a child, a watch or a shell")
	flags.BoolVar(&a.readOnly, "read-only", a.readOnly, "refuse commands that write")
	flags.BoolVar(&a.fenced, "fenced", a.fenced, "write only as long as every lock that this runs under is held; exit with 79 once one is lost")
	flags.BoolVar(&a.Quiet, "quiet", a.Quiet, "print errors only, for cron; a busy lock or a timeout shows only in the exit status")
	flags.BoolVar(&a.trace, "trace", a.trace, "print each request on stderr")
}

// completeSettings completes the settings of the line after its flags were parsed. Flags that are not given are
// taken from the environment: --connect-timeout from ZOOCTL_CONNECT_TIMEOUT. Only the line that starts
// the program reads the environment; the lines of a shell start with its settings. --yes has no
// variable, and [App.Target] reads those that name an ensemble.
func (a *App) completeSettings(cmd *cobra.Command) error {
	err := a.fromEnvironment(cmd)
	if err != nil {
		return err
	}
	if a.Line.Ensemble.Count() > 1 {
		return UsageErrorf(cmd, "--servers, --cluster and --context name one ensemble each: give one of them")
	}
	for _, s := range []struct{ flag, value string }{{"servers", a.Line.Ensemble.Servers}, {"cluster", a.Line.Ensemble.Cluster}, {"context", a.Line.Ensemble.Context}, {"default-acl", a.defaultACL}} {
		if cmd.Flags().Changed(s.flag) && s.value == "" {
			return UsageErrorf(cmd, "--%s is empty", s.flag)
		}
	}
	if err := render.CheckFormat(a.Output); err != nil && !slices.Contains(spec.Of(cmd).Formats, a.Output) {
		format := a.Output
		a.Output = "text"
		return UsageErrorf(cmd, "-o %s: %v", format, err)
	}
	if a.defaultACL, err = portableACL(a.defaultACL); err != nil {
		return err
	}
	for _, auth := range a.auth {
		if err := checkAuth(auth); err != nil {
			return &Failure{Op: CommandName(cmd), Err: err}
		}
	}
	if err := checkTLS(a.tls.TLS); err != nil {
		return &Failure{Op: CommandName(cmd), Err: err}
	}
	return nil
}

func (a *App) fromEnvironment(cmd *cobra.Command) error {
	a.Line.flags = cmd.Root().PersistentFlags()
	h, errs := a.inherited()
	a.Line.flags.VisitAll(func(f *pflag.Flag) {
		if f.Changed {
			a.IsSet[f.Name] = true
			return
		}
		switch f.Name {
		case "yes", "servers", "cluster", "context":
			return
		}
		variable := variableOf(f.Name)
		value := h.own(variable, a.Shell.Getenv(variable))
		if value == "" || a.Shell.InShell {
			return
		}
		for _, v := range a.variableValues(f.Name, value) {
			if err := f.Value.Set(v); err != nil {
				errs = errors.Join(errs, UsageErrorf(cmd, "%s: %s", variable, invalidValue(f, v, err)))
			}
		}
		a.IsSet[f.Name] = true
	})
	return errs
}

// variableOf is the environment variable of a global flag.
func variableOf(flag string) string {
	return "ZOOCTL_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}
