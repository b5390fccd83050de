package znode

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/argument"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/data/localfile"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/sys/input"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/plaintext"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/shell"
)

// txnStep is the JSON and YAML output for one operation of a transaction.
type txnStep struct {
	Line    int    `json:"line"`
	Op      string `json:"op"`
	Path    string `json:"path"`
	Version *int32 `json:"version,omitempty"` // the new version; only for set
}

func newTxn(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:        "txn [FILE|-]",
		SuggestFor: []string{"multi", "batch"},
		Short:      "Apply several operations in one atomic transaction",
		Long: `Apply several operations in one atomic transaction. If any operation fails, none is applied.

zooctl reads one operation per line from FILE or stdin:

  create [-s|-c] PATH [VALUE]  create a znode (-s: sequential, -c: container)
  set [-v N] PATH VALUE
  rm [-v N] PATH
  check -v N PATH              fail unless the znode has version N

Outside the zooctl shell, each PATH must begin with /. Quoting works as in that shell, including
$'a\nb' and $'\xe9' for a byte that is not UTF-8. JSON values do not need quotes, and # starts a
comment. On success, zooctl prints the created paths. On failure, it reports which line failed.`,
		Example: `  zooctl txn changes.txt
  printf 'check -v 3 /app/config\nset /app/state ready\n' | zooctl txn`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Writes(spec.File.Optional(), spec.UsesMutationPipeline, spec.ExitCodes(exit.CannotCreate), spec.ReadsInput),
		RunE: func(cmd *cobra.Command, args []string) error {
			return runTxn(a, cmd, args)
		},
	}
}

// runTxn reads operations from a file or stdin, and applies them atomically.
func runTxn(a *cli.App, cmd *cobra.Command, args []string) error {
	in, name := a.IO.In, "stdin"
	if len(args) == 1 && args[0] != "-" && !localfile.IsStdin(args[0]) {
		f, err := input.Open(cmd.Context(), args[0])
		if err != nil {
			return &cli.Failure{Op: "txn", Err: cli.FileError("", args[0], err)}
		}
		defer f.Close()
		in, name = f, args[0]
	}

	txn, steps, err := readTxn(a, input.Reader(cmd.Context(), in), a.Sessions.MaxValue(cmd.Context()))
	if err != nil {
		return &cli.Failure{Op: "txn", Path: name, Err: err}
	}
	if len(txn) == 0 {
		return cli.UsageErrorf(cmd, "the input %q contains no operations", name)
	}

	g, err := a.Mutations.OpenGate(cmd)
	if err != nil {
		return err
	}
	results, err := g.Multi(txn)
	if refused, ok := errors.AsType[*ops.RefusedError](err); ok && refused.Index < len(steps) {
		s := steps[refused.Index]
		return &cli.Failure{Op: "txn", Path: name, Err: errtext.New(refused, "line %d: %s %s: %v", s.Line, s.Op, s.Path, refused), Hint: "nothing was applied"}
	}
	if err != nil {
		return err
	}

	return a.IO.Print(transactionView(steps, results))
}

// readTxn parses the operations of a transaction, with their positions in the input.
func readTxn(a *cli.App, in io.Reader, maxValue int) (txn []wire.MultiOp, steps []txnStep, err error) {
	text, err := plaintext.ReadAll(in, 4*maxValue) // escaping can make a value four times as long
	if errors.Is(err, plaintext.ErrTooLarge) {
		err = fmt.Errorf("the input is %w, which is too large for one transaction", err)
	}
	if err == nil {
		lines := plaintext.NewReader(bytes.NewReader(text))
		lines.RefuseCR = true
		lines.UTF8 = true
		text, err = io.ReadAll(lines)
	}
	if err != nil {
		return nil, nil, cli.Unreadable(err)
	}

	line, err := shell.Words(string(text), func(line int, words []string) error {
		op, err := parseTxnOp(a, words)
		txn = append(txn, op)
		steps = append(steps, txnStep{Line: line, Op: words[0], Path: op.Path + op.Create.Path})
		return err
	})
	if err != nil {
		hint := failure.HelpHint("txn")
		if bad, ok := errors.AsType[*cli.UsageError](err); ok {
			hint = bad.Hint
		}
		return nil, nil, &cli.UsageError{Reason: fmt.Sprintf("line %d: %v", line, err), Hint: "nothing was applied; " + hint}
	}
	return txn, steps, nil
}

// parseTxnOp parses the words of one input line into an operation.
func parseTxnOp(a *cli.App, words []string) (wire.MultiOp, error) {
	flags := pflag.NewFlagSet(words[0], pflag.ContinueOnError)
	flags.SetOutput(io.Discard)
	sequential := flags.BoolP("sequential", "s", false, "")
	container := flags.BoolP("container", "c", false, "")
	version := flags.Int32P("version", "v", ops.Any, "")
	if err := flags.Parse(words[1:]); err != nil {
		return wire.MultiOp{}, err
	}

	// Each operation has a minimum and maximum argument count and a set of allowed flags.
	rule, known := map[string]struct {
		least, most int
		flags       string
	}{"create": {1, 2, "sc"}, "set": {2, 2, "v"}, "rm": {1, 1, "v"}, "check": {1, 1, "v"}}[words[0]]
	if !known {
		return wire.MultiOp{}, fmt.Errorf("unknown operation %q: expected create, set, rm or check", words[0])
	}

	var flagErr error
	flags.Visit(func(f *pflag.Flag) {
		if !bytes.Contains([]byte(rule.flags), []byte(f.Shorthand)) {
			flagErr = fmt.Errorf("%s has no flag -%s", words[0], f.Shorthand)
		}
	})
	args := flags.Args()
	switch {
	case flagErr != nil:
		return wire.MultiOp{}, flagErr
	case len(args) < rule.least || len(args) > rule.most:
		return wire.MultiOp{}, fmt.Errorf("%s takes a path%s, got %d arguments", words[0], map[bool]string{true: " and a value"}[rule.most == 2], len(args))
	case words[0] == "check" && *version == ops.Any:
		return wire.MultiOp{}, errors.New("the check operation requires the expected znode version: add -v N")
	case *sequential && *container:
		return wire.MultiOp{}, errors.New("-s and -c cannot be used together")
	}

	if err := argument.RequireAbsolute(a.Shell.Getenv, args[0], words[0] == "create"); err != nil && !a.Shell.HasCurrentZnode() {
		return wire.MultiOp{}, err
	}

	path := a.Shell.Path(args[0])
	sent := path
	if *sequential {
		sent += "0" // the name may consist of the sequence number alone
	}
	if err := ops.CheckPath(sent); err != nil {
		return wire.MultiOp{}, err
	}

	var data []byte
	if len(args) == 2 {
		data = []byte(args[1])
	}
	switch words[0] {
	case "set":
		return ops.SetOp(path, data, *version), nil
	case "rm":
		return ops.DeleteOp(path, *version), nil
	case "check":
		return ops.CheckOp(path, *version), nil
	}

	op := ops.CreateOp(path, append([]byte{}, data...), ops.CreateOptions{})
	if *sequential {
		op.Create.Flags = wire.FlagSequential
	}
	if *container {
		op.Op, op.Create.Flags = wire.OpCreateContainer, wire.FlagContainer
	}
	return op, nil
}

// transactionView shows the created paths in text output, and all results in JSON and YAML.
func transactionView(steps []txnStep, results []wire.MultiResult) render.View {
	var created []txnStep
	for i, r := range results {
		if i >= len(steps) {
			break
		}
		if r.Path != "" {
			steps[i].Path = r.Path
		}
		switch steps[i].Op {
		case "create":
			created = append(created, steps[i])
		case "set":
			steps[i].Version = &r.Stat.Version
		}
	}
	return render.Listed[txnStep]{
		Value:   steps,
		Rows:    render.Rows(created),
		Columns: []render.Column[txnStep]{{Name: "path", Cell: func(s txnStep) any { return s.Path }}},
	}
}
