package cli

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/config"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/ops"
)

// Settings holds the global flags, apart from those that select the ensemble or concern only [IO]. A command in a
// shell inherits the settings that the shell was started with.
type Settings struct {
	auth           []string
	tls            tlsFlags
	kerberos       kerberosFlags
	maxBuffer      byteSize
	defaultACL     string
	connectTimeout Duration
	sessionTimeout Duration
	timeout        Duration
	Yes            bool
	readOnly       bool
	trace          bool
	fenced         bool
	outerFlags     []target.BoundFlags // flags of the enclosing invocations, outermost first

	// IsSet holds the names of the global flags that were set on the command line or in the environment.
	IsSet map[string]bool
}

// inherited returns the settings of a nested invocation. own holds the connection flags of the enclosing one. The
// slices and the map are copied, so that changes do not reach s.
func (s *Settings) inherited(own target.BoundFlags) Settings {
	next := *s
	next.outerFlags = append(slices.Clip(s.outerFlags), own)
	next.IsSet = maps.Collect(maps.All(s.IsSet)) // unlike maps.Clone, this never returns nil
	next.auth = slices.Clone(s.auth)
	return next
}

// GlobalFlags registers the flags that every command accepts. The only global shorthands are -z, -o and -y,
// which leaves zkCli.sh's letters free for commands.
func (a *App) GlobalFlags(flags *pflag.FlagSet) {
	flags.StringVarP(&a.Line.Ensemble.Servers, "servers", "z", "", "`SERVERS`: connect to HOST:PORT,…[/chroot]")
	flags.StringVar(&a.Line.Ensemble.Cluster, "cluster", "", "use the local cluster `NAME`")
	flags.StringVar(&a.Line.Ensemble.Context, "context", "", "use the stored context `NAME`")
	flags.StringArrayVar(&a.Settings.auth, "auth", a.Settings.auth, "`SCHEME:@FILE`: authenticate with these credentials; may be repeated")
	flags.StringVar(&a.Settings.defaultACL, "default-acl", a.Settings.defaultACL, "`ACL`: the ACL for new znodes, including locks and queues, such as auth::cdrwa; by default, they inherit the ACL of a restricted parent; \"parent\" also copies that of a public one")
	a.Settings.tls.register(flags)
	a.Settings.kerberos.register(flags)
	flags.Var(&a.Settings.maxBuffer, "maxbuffer", "`BYTES`: the servers' jute.maxbuffer, such as 4m")
	flags.StringVarP(&a.IO.Output, "output", "o", a.IO.Output, "`FORMAT`: one of "+strings.Join(render.Formats(), ", "))
	flags.BoolVarP(&a.Settings.Yes, "yes", "y", a.Settings.Yes, "answer yes to all confirmation prompts")
	flags.Var(&a.Settings.connectTimeout, "connect-timeout", "`TIME`: how long to wait for a connection; setting this flag also makes zooctl retry refused connections")
	flags.Var(&a.Settings.sessionTimeout, "session-timeout", "`TIME`: how long the session survives without contact with a server")
	flags.Var(&a.Settings.timeout, "timeout", "`TIME`: time limit for the command's ZooKeeper operations; does not apply to jobs, watches or the shell; after the name of a command that waits by default, a time other than 0 means -w")
	flags.BoolVar(&a.Settings.readOnly, "read-only", a.Settings.readOnly, "reject commands that write")
	flags.BoolVar(&a.Settings.fenced, "fenced", a.Settings.fenced, "write only if the calling script still holds its locks; otherwise exit with code 79 (lost)")
	flags.BoolVar(&a.IO.Quiet, "quiet", a.IO.Quiet, "print only errors and warnings, as for cron; a busy lock or a timeout is reported only by the exit code")
	flags.BoolVar(&a.Settings.trace, "trace", a.Settings.trace, "print each request on stderr")
}

// resolveSettings fills in and validates the settings after flag parsing. Unset flags default to environment
// variables, such as ZOOCTL_CONNECT_TIMEOUT for --connect-timeout. Only the top-level invocation reads them;
// commands in a shell inherit its settings. --yes has no variable, and [Sessions.Target] reads the variables that
// select an ensemble.
func (a *App) resolveSettings(cmd *cobra.Command) error {
	err := a.applyEnvironment(cmd)
	if err != nil {
		return err
	}

	if a.Line.Ensemble.Count() > 1 {
		// This text is part of the Nagios output, which scripts match.
		return &Failure{
			Op: CommandName(cmd),
			Err: &UsageError{
				Reason: "--servers, --cluster and --context name one ensemble each: give one of them",
				Hint:   "these flags cannot be used together; remove all but one of them",
			},
		}
	}

	for _, s := range []struct{ flag, value string }{{"servers", a.Line.Ensemble.Servers}, {"cluster", a.Line.Ensemble.Cluster}, {"context", a.Line.Ensemble.Context}, {"default-acl", a.Settings.defaultACL}} {
		if cmd.Flags().Changed(s.flag) && s.value == "" {
			return UsageErrorf(cmd, "--%s is empty", s.flag)
		}
	}

	if err := a.Line.checkValueReadAsFlag(cmd, "servers"); err != nil {
		if _, _, invalid := ops.ParseServers(a.Line.Ensemble.Servers); invalid != nil {
			a.Line.Ensemble.Servers = "" // keep the value out of the hint
			return err
		}
	}

	if err := render.CheckFormat(a.IO.Output); err != nil && !spec.HasFormat(cmd, a.IO.Output) {
		format := a.IO.Output
		a.IO.Output = "text"
		return cmp.Or(a.Line.checkValueReadAsFlag(cmd, "output"), unknownFormatError(cmd, format, err))
	}

	if a.Settings.defaultACL, err = target.PortableACL(a.Settings.defaultACL); err != nil {
		return err
	}
	for _, auth := range a.Settings.auth {
		if err := target.CheckAuth(auth); err != nil {
			return &Failure{Op: CommandName(cmd), Err: err}
		}
	}
	if err := target.CheckTLS(a.Settings.tls.TLS); err != nil {
		return &Failure{Op: CommandName(cmd), Err: err}
	}

	return nil
}

// applyEnvironment sets the global flags that were not given from their environment variables, and fills in
// [Settings.IsSet].
func (a *App) applyEnvironment(cmd *cobra.Command) error {
	a.Line.flags = cmd.Root().PersistentFlags()
	r := a.Sessions.resolver()
	errs := r.CheckEnvironment()

	a.Line.flags.VisitAll(func(f *pflag.Flag) {
		if f.Changed {
			a.Settings.IsSet[f.Name] = true
			return
		}
		switch f.Name {
		case "yes", "servers", "cluster", "context":
			return
		}

		values := r.UserValues(f.Name)
		if values == nil || a.Shell.InShell {
			return
		}

		for _, v := range values {
			if err := f.Value.Set(v); err != nil {
				errs = errors.Join(errs, UsageErrorf(cmd, "%s: %s", target.VariableOf(f.Name), describeInvalidValue(f, v, err)))
			}
		}
		a.Settings.IsSet[f.Name] = true
	})
	return errs
}

type tlsFlags struct {
	config.TLS
	enabled bool
}

func (f *tlsFlags) register(flags *pflag.FlagSet) {
	flags.BoolVar(&f.enabled, "tls", f.enabled, "use TLS")
	spec.FileVar(flags, &f.CA, "tls-ca", f.CA, "trust the CA certificates in `FILE` instead of the system certificates")
	spec.FileVar(flags, &f.Cert, "tls-cert", f.Cert, "`FILE`: the client certificate and its private key")
	spec.FileVar(flags, &f.Key, "tls-key", f.Key, "`FILE`: the client's private key, if it is in a separate PEM file")
	flags.StringVar(&f.Password, "tls-password", f.Password, "`@FILE`: read the password for the certificate files from @FILE or env:VAR")
	flags.StringVar(&f.CAPassword, "tls-ca-password", f.CAPassword, "`@FILE`: read a separate password for --tls-ca from @FILE or env:VAR")
	flags.StringVar(&f.Versions, "tls-versions", f.Versions, "`LIST`: the allowed TLS versions, such as TLSv1.2,TLSv1.3")
	flags.StringVar(&f.Ciphers, "tls-ciphers", f.Ciphers, "`LIST`: the allowed cipher suites, by IANA name")
	flags.StringVar(&f.Name, "tls-name", f.Name, "`NAME`: verify server certificates against this name instead of the host name; '*' accepts any name")
}

type kerberosFlags struct {
	config.Kerberos
	canonicalize bool
}

func (f *kerberosFlags) register(flags *pflag.FlagSet) {
	flags.StringVar(&f.Principal, "kerberos-principal", f.Principal, "`PRINCIPAL`: the client principal (default: the principal in the ticket cache, or the first one in the keytab)")
	flags.StringVar(&f.Service, "kerberos-service", f.Service, "`NAME`: the servers' service name (default zookeeper), or their full principal as NAME/HOST@REALM")
	flags.StringVar(&f.ServerRealm, "kerberos-server-realm", f.ServerRealm, "`REALM`: the servers' realm, if it differs from the client's realm")
	flags.BoolVar(&f.canonicalize, "kerberos-canonicalize", f.canonicalize, "use canonical host names in server principals; set to false to use the host names as given")
	spec.FileVar(flags, &f.Krb5Conf, "kerberos-config", f.Krb5Conf, "read `FILE` instead of KRB5_CONFIG or /etc/krb5.conf")
	spec.FileVar(flags, &f.Cache, "kerberos-cache", f.Cache, "use the ticket cache `FILE` instead of KRB5CCNAME or the default cache")
}

// explicitConnectionFlags returns the connection settings set explicitly in flags, which may be nil.
func explicitConnectionFlags(flags *pflag.FlagSet) target.Layer {
	l := target.Layer{}
	if flags == nil {
		return l
	}
	for _, name := range target.SettingFlags() {
		if f := flags.Lookup(name); f != nil && f.Changed {
			l[name] = flagValues(f)
		}
	}
	return l
}

// flagValues returns the arguments that would reproduce f's current value.
func flagValues(f *pflag.Flag) []string {
	if many, ok := f.Value.(pflag.SliceValue); ok {
		return many.GetSlice()
	}
	return []string{f.Value.String()}
}
