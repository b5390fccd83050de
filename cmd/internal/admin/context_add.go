package admin

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/argument"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/config"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/javafiles"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
)

// contextAddFlags holds the flags of 'context add'.
type contextAddFlags struct {
	protected, replace bool
	from               fromFlag
}

func newContextAdd(a *cli.App) *cobra.Command {
	var o contextAddFlags
	cmd := &cobra.Command{
		Use:        "add NAME --servers SERVERS [--from FILE…] [FLAG…]",
		Aliases:    []string{"create"},
		SuggestFor: []string{"set", "set-context"},
		Short:      "Save connection settings as a context",
		Long: `Save the given connection flags as a named context.

A context stores only references to secrets, such as digest:@FILE, and never the secrets themselves.
A context saved with --read-only rejects commands that write.

--from imports settings from a Java client's files: ZooKeeper or Kafka properties, JAAS
configuration, JVM flags and java.env. Flags override the imported settings. If the files set
zookeeper.connect, you can omit --servers. Passwords are copied to files that only you can read. An
unsupported security setting causes an error.`,
		Example: `  zooctl context add dev -z localhost:2181
  zooctl context add prod -z zk1,zk2,zk3/app --auth digest:@~/.zk --protected
  zooctl context add kafka --from server.properties jaas.conf`,
		Annotations: spec.Local(spec.Word, spec.ExitCodes(exit.BadData, exit.NotFound, exit.CannotCreate), spec.HelpTopic("contexts")),
		Args: func(cmd *cobra.Command, args []string) error {
			if len(o.from.files) > 0 {
				return cli.AtLeast(1)(cmd, args)
			}
			return cli.Exactly(1)(cmd, args)
		},
		ValidArgsFunction: func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			if len(o.from.files) > 0 {
				return nil, cobra.ShellCompDirectiveDefault
			}
			return nil, cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := config.CheckContextName(args[0]); err != nil {
				return cli.UsageErrorf(cmd, "%v", err)
			}

			secrets := javafiles.SecretsOf(a.Shell.Dirs(), args[0])
			err := o.run(a, cmd, args, secrets)
			return cmp.Or(err, contextError(cmd, args[0], secrets.Prune()))
		},
	}

	o.from.flags = cmd.Flags()
	cmd.Flags().Var(&o.from, "from", "import a Java client's settings from `FILE`; more files may follow as arguments")
	cmd.Flags().BoolVar(&o.protected, "protected", false, "require confirmation or --yes for commands that write")
	cmd.Flags().BoolVar(&o.replace, "replace", false, "replace a context of the same name")

	return cmd
}

func (f *contextAddFlags) run(a *cli.App, cmd *cobra.Command, args []string, secrets *javafiles.Secrets) error {
	name := args[0]
	files := f.from.mergeArgs(args)
	for i, file := range files {
		var err error
		if files[i], err = (argument.Reader{Getenv: a.Shell.Getenv}).File(file); err != nil {
			return &cli.Failure{Op: cli.CommandName(cmd), Err: err}
		}
	}

	imported, err := javafiles.Open(a.Shell.Getenv, files, secrets)
	if err != nil {
		return contextError(cmd, name, err)
	}
	if servers := imported.Connection.Servers; servers != "" && !cmd.Flags().Changed("servers") {
		if err := cmd.Flags().Set("servers", servers); err != nil {
			return err
		}
	}

	c, err := a.Sessions.ContextOfFlags(cmd)
	if err != nil {
		return err
	}
	c.Protected = f.protected
	if err := imported.Fill(&c); err != nil {
		return contextError(cmd, name, err)
	}

	if err := a.Shell.Dirs().PutContext(name, c, f.replace); err != nil {
		return contextError(cmd, name, err)
	}
	for _, note := range imported.Notes() {
		a.IO.Notice(note)
	}

	if a.Shell.Ensemble.Context == name {
		a.Sessions.UseEnsemble(a.Shell.Ensemble) // make the running shell pick up the new settings
	}
	return nil
}

// fromFlag implements --from. The flag may be repeated, and more files may follow it as positional arguments.
// The order of the files matters.
type fromFlag struct {
	flags     *pflag.FlagSet
	files     []string
	positions []int // for each file, the number of arguments before it
}

func (f *fromFlag) String() string { return strings.Join(f.files, ",") }
func (f *fromFlag) Type() string   { return "stringArray" }

func (f *fromFlag) Set(file string) error {
	f.files = append(f.files, file)
	f.positions = append(f.positions, f.flags.NArg())
	return nil
}

// mergeArgs returns the flag's files together with the arguments after NAME, in command-line order.
func (f *fromFlag) mergeArgs(args []string) []string {
	all := slices.Clone(args[1:])
	for i, file := range slices.Backward(f.files) {
		all = slices.Insert(all, max(f.positions[i]-1, 0), file)
	}
	return all
}
