package znode

import (
	"cmp"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/locationflags"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/data/localfile"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/internal/znode/internal/transfer"
	"github.com/zooctl/zooctl/internal/ops/mirror"
	"github.com/zooctl/zooctl/ops/backup"
)

// cpFlags holds the flags of cp.
type cpFlags struct {
	opts        backup.ImportOptions
	aclMappings []string
	ignore      []string
	noCounters  bool
	stable      bool
}

func newCp(a *cli.App) *cobra.Command {
	f := cpFlags{opts: backup.ImportOptions{RequireCounters: true}}
	cmd := &cobra.Command{
		Use:        "cp FROM TO",
		SuggestFor: []string{"clone", "migrate"},
		Aliases:    []string{"copy"},
		Short:      "Copy a subtree to another path, ensemble, file or directory",
		Long: `Copy a subtree, with its data, ACLs and sequence counters, to another path, ensemble, file
or directory.

TO is the path of the copy, not its parent. cp skips ephemeral and identical znodes, and never
deletes znodes. It reads a live subtree as of one moment, and writes one smaller than 256 KiB and 1000
znodes atomically. An open subtree that is copied to another parent inherits that parent's ACL, if
it is private.

A text file that has the same name as the znode TO, and is not an export, is copied as its value.
To save a value in a plain file, redirect the output of 'get'.

A destination directory must be new or empty. --overwrite also replaces an earlier copy of the same
subtree, and deletes all other files except dotfiles. An incomplete copy replaces nothing.

Exit codes:
  1   no consistent state was found; no znodes were written; a local copy is written, but goes to TO.unstable rather than overwrite TO
  65  the input is invalid, or a sequence counter needs a higher --max-advance or more permissions; the message says if znodes were written
  73  existing znodes at TO differ from the source, or a restore with --overwrite would open a restricted znode; nothing was changed`,
		Example: `  zooctl cp /app /copies/app
  zooctl cp prod:/app conf/
  zooctl cp disk:/var/lib/zookeeper:/app /app --at before-delete
  zooctl cp @security.json /solr/security.json --overwrite`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.MayWrite(spec.Location, spec.Location, spec.WritesLastArgument, spec.LikeUnixTool("cp"), spec.UsesMutationPipeline, spec.ExitCodes(exit.No, exit.CannotCreate), spec.IfEmpty("nothing would change")),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.run(a, cmd, args)
		},
	}

	cmd.Flags().BoolVar(&f.opts.Overwrite, "overwrite", false, "overwrite znodes that differ, or replace an existing file or directory")
	cmd.Flags().BoolVar(&f.noCounters, "no-counters", false, noCountersHelp)
	cmd.Flags().StringArrayVar(&f.ignore, "ignore", nil, copyIgnoreHelp)
	cmd.Flags().BoolVar(&f.stable, "stable", true, stableHelp)
	addKeepExistingFlag(cmd, &f.opts.KeepExisting)
	addDryRunFlag(cmd, &f.opts.DryRun)
	addMapACLFlag(cmd, &f.aclMappings)
	addMaxAdvanceFlag(cmd, &f.opts.MaxAdvance)
	locationflags.AddAtFlag(cmd)
	spec.RateFlag(cmd)
	spec.IgnoredFlag(cmd.Flags(), "recursive", "r") // cp is always recursive
	spec.AliasShorthand(cmd.Flags(), "recursive", "R")

	return cmd
}

// run copies the first location in args to the second.
func (f *cpFlags) run(a *cli.App, cmd *cobra.Command, args []string) error {
	if err := cmp.Or(rejectEmptyArgs(cmd, args), rejectKeepWithOverwrite(cmd, f.opts)); err != nil {
		return err
	}

	env := locationflags.Env(a, cmd)
	env.SinglePass = !f.stable
	env.AcceptsValueFile = true
	from, to := env.Parse(args[0]), env.Parse(args[1])
	if len(f.aclMappings) > 0 && to.IsLocal() {
		return cli.UsageErrorf(cmd, "--map-acl requires a znode path as the destination")
	}
	if f.opts.KeepExisting && to.IsLocal() {
		return cli.UsageErrorf(cmd, "--keep-existing requires a znode path as the destination")
	}

	ignore, err := parseIgnoreForCopy(a, cmd, f.ignore)
	if err != nil {
		return err
	}
	ignore.Counters = f.noCounters
	if f.opts.MapACL, err = parseACLMap(a, cmd, f.aclMappings); err != nil {
		return err
	}

	ctx, cancel := a.Sessions.WithTimeout(cmd.Context())
	defer cancel()

	source, err := warnOfReplacedDirectory(a, from, to, f.opts.Overwrite)
	if err != nil {
		return err
	}

	if f.opts.DryRun {
		return printDryRun(ctx, a, func(report func(backup.Step)) error {
			f.opts.Report = report
			n, err := transfer.Copy(ctx, from, to, ignore, f.opts)
			return cmp.Or(suggestLocalFile(err, args[:1]), n.Flaw)
		})
	}

	n, err := transfer.Copy(ctx, from, to, ignore, f.opts)
	if err == nil && source != "" && !n.Kept {
		err = localfile.WriteError(to.Path, mirror.SetSource(to.Path, source))
	}
	if err != nil {
		return suggestLocalFile(err, args[:1])
	}

	// Print no summary if stdout carries the export.
	if to.IsLocal() && localfile.IsStdout(to.Path) {
		return n.Flaw
	}
	return checkCounters(a, cmd, n.LostCounters, cmp.Or(a.IO.Print(render.Text{Text: n.String(), Value: n}), n.Flaw))
}
