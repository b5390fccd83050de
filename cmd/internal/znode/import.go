package znode

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/locationflags"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/data/location"
	"github.com/zooctl/zooctl/cmd/internal/data/mutation"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/internal/znode/internal/transfer"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// importResult holds the znode counts that import prints.
type importResult struct {
	Created    int `json:"created"`
	Changed    int `json:"changed"`
	Unchanged  int `json:"unchanged"`
	Unreadable int `json:"unreadable"` // existing znodes that could not be compared
	Ephemeral  int `json:"ephemeral"`  // ephemeral znodes in the source, which are skipped
	Denied     int `json:"denied"`     // unreadable at export time
}

// importFlags holds the flags of import.
type importFlags struct {
	opts        backup.ImportOptions
	aclMappings []string
	ignore      []string
}

func newImport(a *cli.App) *cobra.Command {
	f := importFlags{opts: backup.ImportOptions{RequireCounters: true}}
	cmd := &cobra.Command{
		Use:        "import FILE|DIR|- [PATH]",
		SuggestFor: []string{"restore", "load"},
		Short:      "Restore a subtree from an exported file or directory",
		Long: `Restore a subtree from an export file or a directory, to its original path or to PATH.

import also reads JSON files from zk_shell and zoocreeper, manually created directories, and
ZooKeeper data directories (disk:DIR). It skips znodes that are already identical, and never deletes
znodes. If the command is interrupted, run it again to finish.

Each znode is created with its final ACL. If that ACL would block the rest of the import, zooctl
temporarily adds your --auth identity to the ACL. Without --auth, such an import is rejected. If the
export lacks a password hash, use --map-acl to supply a replacement identity.

Exit codes:
  65  the input is invalid, or a sequence counter needs a higher --max-advance or more permissions; the message says if znodes were written
  73  existing znodes differ from the file, or a restore with --overwrite would open a restricted znode; nothing was changed
  77  an existing znode is unreadable and cannot be compared; zooctl reports it and leaves it unchanged`,
		Example: `  zooctl import app.yaml --dry-run
  zooctl import app.yaml --overwrite
  zooctl export /app -o json | zooctl --context stage import - /copies/app`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Writes(spec.File, spec.Znode.Optional(), spec.UsesMutationPipeline, spec.ExitCodes(exit.CannotCreate), spec.ReadsInput, spec.IfEmpty("nothing would change")),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.run(a, cmd, args)
		},
	}

	cmd.Flags().BoolVar(&f.opts.Overwrite, "overwrite", false, "overwrite existing znodes that differ from the file")
	cmd.Flags().StringArrayVar(&f.ignore, "ignore", nil, "`WHAT`: with \"acl\", keep the ACLs of existing znodes")
	addKeepExistingFlag(cmd, &f.opts.KeepExisting)
	addDryRunFlag(cmd, &f.opts.DryRun)
	addMapACLFlag(cmd, &f.aclMappings)
	addMaxAdvanceFlag(cmd, &f.opts.MaxAdvance)
	locationflags.AddAtFlag(cmd)
	spec.RateFlag(cmd)

	return cmd
}

// run imports an export file or directory.
func (f *importFlags) run(a *cli.App, cmd *cobra.Command, args []string) error {
	if err := cmp.Or(rejectEmptyArgs(cmd, args), rejectKeepWithOverwrite(cmd, f.opts)); err != nil {
		return err
	}
	if len(args) == 2 {
		f.opts.Path = a.Shell.Path(args[1])
	}

	for _, what := range f.ignore {
		if what != "acl" {
			return cli.UsageErrorf(cmd, "--ignore %s: expected acl; apply can also ignore paths", what)
		}
		f.opts.Ignore.ACL = true
	}

	g, err := a.Mutations.OpenGate(cmd)
	if err != nil {
		return err
	}
	if f.opts.MapACL, err = parseACLMap(a, cmd, f.aclMappings); err != nil {
		return err
	}

	tree, closeTree, err := openImportSource(a, cmd, args[0], f.opts.Path)
	if err != nil {
		return err
	}
	defer closeTree()

	// The root is empty if neither the export directory nor the arguments specify a path.
	if tree.Root() == "" {
		return cli.UsageErrorf(cmd, "%s does not record which znode it was exported from: specify a destination path after the directory", args[0])
	}

	var plan *mutation.Plan
	compare := func(report func(backup.Step)) error {
		return g.Do(func(ctx context.Context, conn *ops.Conn) (err error) {
			if f.opts.Path, err = destinationOf(cmd, conn, tree, f.opts); err != nil {
				return err
			}

			plan, err = g.NewPlan(ctx, conn, tree, f.opts, report)
			return importFailure(args[0], err)
		})
	}

	if f.opts.DryRun {
		return printDryRun(cmd.Context(), a, func(report func(backup.Step)) error {
			if err := compare(report); err != nil {
				return err
			}
			return plan.Run(false)
		})
	}

	if err := compare(nil); err != nil {
		return err
	}
	return runImport(a, cmd, plan)
}

// openImportSource opens an export file, an export directory or a data directory.
func openImportSource(a *cli.App, cmd *cobra.Command, name, root string) (backup.Tree, func(), error) {
	env := locationflags.Env(a, cmd)
	source := env.Parse(name)
	if err := env.CheckAtFlag(source); err != nil {
		return nil, nil, err
	}

	ctx, cancel := a.Sessions.WithTimeout(cmd.Context())
	defer cancel()

	if source.Disk == "" {
		tree, closeTree, err := env.OpenLocal(cmd.Context(), name, root)
		if err != nil && root != "" {
			err = env.File(name).ExplainPlainFile(ctx, env.Subtree(root), location.SetFromFile, err)
		}
		return tree, closeTree, err
	}

	return location.RejectDiverged(source.Snapshot(ctx, env.File(""), backup.Ignore{}))
}

// runImport executes a plan and prints its result.
func runImport(a *cli.App, cmd *cobra.Command, plan *mutation.Plan) error {
	err := plan.Run(false)
	if !hasResult(err) {
		return err
	}
	n := plan.Counts()
	result := importResult{n[backup.Create], n[backup.Change], n[backup.Keep] + n[backup.Finish], n[backup.Unread], n[backup.Ephemeral], n[backup.Denied]}
	printed := a.IO.Print(render.Text{
		Text:  fmt.Sprintf("created %d, changed %d, unchanged %d", result.Created, result.Changed, result.Unchanged),
		Value: result,
	})
	return checkCounters(a, cmd, plan.LostCounters, cmp.Or(err, printed))
}

// importFailure adds the file name and a hint to a [backup.DiffersError]. It returns other errors unchanged.
func importFailure(file string, err error) error {
	if _, differs := errors.AsType[*backup.DiffersError](err); differs {
		return &cli.Failure{Op: "import", Path: file, Err: err, Hint: transfer.KeepOrOverwrite.With(), HintFlag: "keep-existing"}
	}
	return err
}

func addKeepExistingFlag(cmd *cobra.Command, keep *bool) {
	cmd.Flags().BoolVar(keep, "keep-existing", false, "create only the missing znodes, and leave existing znodes unchanged")
}

func rejectKeepWithOverwrite(cmd *cobra.Command, opts backup.ImportOptions) error {
	if opts.KeepExisting && opts.Overwrite {
		return cli.UsageErrorf(cmd, "--keep-existing and --overwrite cannot be used together")
	}
	return nil
}
