package admin

import (
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/config"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/text/hints"
)

const findDefaultEnsemble hints.Hint = "run `zooctl cluster ls` to see whether a local cluster is the default, or `zooctl context ls` to list the contexts"

// contextJSON is the JSON and YAML form of a context. Its keys match those in config.yaml.
type contextJSON struct {
	Servers              []string `json:"servers"`
	Chroot               string   `json:"chroot,omitempty"`
	SessionTimeout       string   `json:"session_timeout,omitempty"`
	ConnectTimeout       string   `json:"connect_timeout,omitempty"`
	Auth                 []string `json:"auth,omitempty"`
	DefaultACL           string   `json:"default_acl,omitempty"`
	TLS                  bool     `json:"tls"`
	TLSCA                string   `json:"tls_ca,omitempty"`
	TLSCert              string   `json:"tls_cert,omitempty"`
	TLSKey               string   `json:"tls_key,omitempty"`
	TLSPassword          string   `json:"tls_password,omitempty"`
	TLSCAPassword        string   `json:"tls_ca_password,omitempty"`
	TLSVersions          string   `json:"tls_versions,omitempty"`
	TLSCiphers           string   `json:"tls_ciphers,omitempty"`
	TLSName              string   `json:"tls_name,omitempty"`
	KerberosPrincipal    string   `json:"kerberos_principal,omitempty"`
	KerberosService      string   `json:"kerberos_service,omitempty"`
	KerberosServerRealm  string   `json:"kerberos_server_realm,omitempty"`
	KerberosCanonicalize *bool    `json:"kerberos_canonicalize,omitempty"`
	KerberosConfig       string   `json:"kerberos_config,omitempty"`
	KerberosCache        string   `json:"kerberos_cache,omitempty"`
	MaxBuffer            int      `json:"maxbuffer,omitempty"`
	ReadOnly             bool     `json:"read_only"`
	Protected            bool     `json:"protected"`
}

func newContextShow(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:        "show [NAME]",
		Aliases:    []string{"view", "get"},
		SuggestFor: []string{"current", "current-context"},
		Short:      "Show the settings of a context",
		Long: `Show the settings of the given context, or of the one that 'context use' has made current.

The output shows where secrets are stored, but never the secrets themselves. If an environment
variable overrides the current context, zooctl says so on stderr.`,
		Example: `  zooctl context show
  zooctl context show prod -o json`,
		Annotations:       spec.Local(spec.Word.Optional(), spec.ExitCodes(exit.BadData, exit.NotFound)),
		ValidArgsFunction: cli.NewCompleter(a).Contexts,
		RunE: func(cmd *cobra.Command, args []string) error {
			return runContextShow(a, cmd, args)
		},
	}
}

// runContextShow prints the context that args or --context names, or else the current context.
func runContextShow(a *cli.App, cmd *cobra.Command, args []string) (err error) {
	name := a.Line.Ensemble.Context
	isCurrent := name == "" && len(args) == 0
	if len(args) > 0 {
		name = args[0]
	}
	if isCurrent {
		if name, err = currentContextName(a); err != nil {
			return err
		}
	}

	if name == "" {
		return &cli.Failure{
			Op: cli.CommandName(cmd),
			Err: &cli.UsageError{
				Reason: "no context (saved connection) is selected: specify a context name as the argument",
				Hint:   findDefaultEnsemble.With(),
			},
		}
	}

	c, err := loadContext(a, cmd, name)
	if err != nil {
		return err
	}
	if isCurrent {
		reportOverride(a, name)
	}
	return a.IO.Print(contextRecord(newContextJSON(c)))
}

// loadContext returns the settings of the named context. The name of a local cluster yields only its servers.
func loadContext(a *cli.App, cmd *cobra.Command, name string) (config.Context, error) {
	if named, _ := a.Sessions.NamedEnsemble(name); named.Cluster != "" {
		t, err := a.InContext(name).Sessions.Target(cmd.Context())
		if err != nil {
			return config.Context{}, err
		}
		return config.Context{Servers: strings.Split(t.String(), ",")}, nil
	}

	c, err := a.Shell.Dirs().Context(name)
	return c, contextError(cmd, name, err)
}

func newContextJSON(c config.Context) contextJSON {
	span := func(d config.Duration) string {
		if d == 0 {
			return ""
		}
		return time.Duration(d).String()
	}
	return contextJSON{
		Servers:              c.Servers,
		Chroot:               c.Chroot,
		SessionTimeout:       span(c.SessionTimeout),
		ConnectTimeout:       span(c.ConnectTimeout),
		Auth:                 c.Auth,
		TLS:                  target.UsesTLS(c.TLS),
		TLSCA:                c.CA,
		TLSCert:              c.Cert,
		TLSKey:               c.Key,
		TLSPassword:          c.Password,
		TLSName:              c.Name,
		TLSCAPassword:        c.CAPassword,
		TLSVersions:          c.Versions,
		TLSCiphers:           c.Ciphers,
		KerberosPrincipal:    c.Principal,
		KerberosService:      c.Service,
		KerberosServerRealm:  c.ServerRealm,
		KerberosCanonicalize: c.Canonicalize,
		KerberosConfig:       c.Krb5Conf,
		KerberosCache:        c.Cache,
		DefaultACL:           c.DefaultACL,
		MaxBuffer:            int(c.MaxBuffer),
		ReadOnly:             c.ReadOnly,
		Protected:            c.Protected,
	}
}

// contextRecord returns a view of the context that omits unset fields.
func contextRecord(s contextJSON) render.Record {
	r := render.Record{Value: s}
	for _, f := range []struct {
		name, value string
	}{
		{"servers", strings.Join(s.Servers, ",")}, {"chroot", s.Chroot}, {"session_timeout", s.SessionTimeout}, {"connect_timeout", s.ConnectTimeout},
		{"auth", strings.Join(s.Auth, ",")}, {"tls_ca", s.TLSCA}, {"tls_cert", s.TLSCert}, {"tls_key", s.TLSKey}, {"tls_password", s.TLSPassword}, {"tls_name", s.TLSName},
		{"tls_ca_password", s.TLSCAPassword}, {"tls_versions", s.TLSVersions}, {"tls_ciphers", s.TLSCiphers},
		{"kerberos_principal", s.KerberosPrincipal}, {"kerberos_service", s.KerberosService}, {"kerberos_server_realm", s.KerberosServerRealm},
		{"kerberos_config", s.KerberosConfig}, {"kerberos_cache", s.KerberosCache},
		{"default_acl", s.DefaultACL},
	} {
		if f.value != "" {
			r.Fields = append(r.Fields, render.Field{Name: f.name, Value: f.value})
		}
	}

	if s.KerberosCanonicalize != nil {
		r.Fields = append(r.Fields, render.Field{Name: "kerberos_canonicalize", Value: *s.KerberosCanonicalize})
	}
	if s.MaxBuffer > 0 {
		r.Fields = append(r.Fields, render.Field{Name: "maxbuffer", Value: s.MaxBuffer})
	}

	r.Fields = append(r.Fields, []render.Field{{Name: "tls", Value: s.TLS}, {Name: "read_only", Value: s.ReadOnly}, {Name: "protected", Value: s.Protected}}...)
	return r
}
