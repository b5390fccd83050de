package znode

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/data/mutation"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/cmd/internal/report/outcome"
	"github.com/zooctl/zooctl/internal/ops/content"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/internal/text/shellquote"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/runner"
)

// errFilterFailed reports that the CMD of "update -- CMD" exited with a non-zero code, so its output was not
// written.
var errFilterFailed = errors.New("the command failed; the znode is unchanged")

const (
	quoteValue hints.Hint = "to store a string, run `zooctl update {path} {quoted}`; to change the type instead, run `zooctl update {path} {cleared}`"
	changeType hints.Hint = "to change the type, run `zooctl update {path} {cleared}`"
)

// updateResult is the JSON and YAML output of update.
type updateResult struct {
	Path    string   `json:"path"`
	Stat    ops.Stat `json:"stat"`
	Changed bool     `json:"changed"`
}

// updateFlags holds the flags of update.
type updateFlags struct {
	fields []string
	decode string
}

func newUpdate(a *cli.App) *cobra.Command {
	var f updateFlags
	cmd := &cobra.Command{
		Use:        "update PATH [--field NAME=VALUE] [-- CMD [ARG…]]",
		SuggestFor: []string{"patch", "modify", "set", "edit"},
		Short:      "Change a value without overwriting concurrent changes",
		Long: `Change a value without overwriting another client's concurrent change (optimistic locking).

zooctl reads the value, changes it and writes it back. If another client has written meanwhile, it
starts over. An equal value is written too; with -o json, the field "changed" is then false.

Protect double quotes from your shell, as in --field '.config."retention.ms"="5000"'. zooctl rejects
a NAME that splits an existing key at its dots. It also rejects a VALUE that would change the type of
a field, unless VALUE is a JSON string, array, object or null. To turn a string into a number, write
--field .n=null --field .n=5.

CMD receives the current value on stdin and must print the new value. CMD may run more than once. If
CMD fails, nothing is written and zooctl returns CMD's exit code. If the output exceeds the maximum
znode size, zooctl terminates CMD and exits with code 65 (bad data).

--field decompresses a gzip, zlib or zstd value, and compresses the result in the same way. CMD
receives the stored bytes, unless you pass --decode auto. It may then print up to 64 MiB. If CMD
damages a value in one of these formats but keeps its header, or --decode finds binary data in an
unknown format, nothing is written and the exit code is 65.`,
		Example: `  zooctl update /app/config --field .replicas=5
  zooctl update /app/config -- sed 's/debug/info/'
  zooctl update /app/gzipped --decode auto -- sed 's/debug/info/'`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Writes(spec.Znode, spec.Program, spec.UsesMutationPipeline, spec.ChecksVersion),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.run(a, cmd, args)
		},
	}

	cmd.Flags().StringArrayVar(&f.fields, "field", nil, "`NAME=VALUE`: set one field of a JSON value, such as .a.b, .servers[0] or .\"a b\"; a VALUE that is not valid JSON is stored as a string; may be repeated")
	cmd.Flags().StringVar(&f.decode, "decode", "", "`auto`: pass CMD the decompressed value, and compress its output in the same way")
	spec.Choices(cmd.Flags(), "decode", "auto")
	cli.LeftoversFlag(cmd, runner.SurvivorsWarn)

	return cmd
}

// run changes a znode's value with --field or a filter command.
func (f *updateFlags) run(a *cli.App, cmd *cobra.Command, args []string) error {
	args, argv, err := cli.CutAtDash(cmd, args)
	switch {
	case err != nil:
		return err
	case len(args) != 1:
		return cli.UsageErrorf(cmd, "expected one PATH, got %d arguments", len(args))
	case (argv == nil) == (len(f.fields) == 0):
		return cli.UsageErrorf(cmd, "expected either --field or a command after --")
	case cmd.Flags().Changed("decode") && f.decode != "auto":
		return cli.UsageErrorf(cmd, "--decode %s: expected auto, because update keeps the format that it finds", f.decode)
	}

	path := a.Shell.Path(args[0])
	code := 0
	edit, err := setFields(cmd, path, f.fields)
	if err == nil && argv != nil {
		edit, err = filterThrough(a, cmd, argv, path, f.decode != "", &code)
	}
	if err != nil {
		return err
	}

	g, err := a.Mutations.OpenGate(cmd)
	if err != nil {
		return err
	}

	decompresses := argv == nil || f.decode != ""
	update := g.Update
	if decompresses {
		update = g.UpdateDecompressed
	}

	// An equal value is written too, because that renews a TTL znode and proves that the value was current.
	var old, next []byte
	stat, err := update(path, func(data []byte) (_ []byte, err error) {
		old = data
		next, err = edit(data)
		return next, err
	})
	if errors.Is(err, errFilterFailed) {
		a.IO.Notice("update " + path + ": " + errFilterFailed.Error())
		return cli.Exit(code)
	}
	if err != nil {
		return err
	}

	switch {
	case len(next) == 0 && len(old) > 0:
		a.IO.Notice("update " + path + ": the command has printed nothing, so the value becomes empty")
	case !decompresses && bytes.Equal(old, next) && content.EncodingOf(old) != "":
		a.IO.Notice("update " + path + ": nothing was changed, and the value is compressed; " + outcome.DecodeHint)
	}
	return a.IO.Print(render.Silent{Value: updateResult{Path: path, Stat: stat, Changed: !content.SameContent(old, next)}})
}

// setFields returns a function that sets fields of a JSON value.
func setFields(cmd *cobra.Command, path string, assignments []string) (func([]byte) ([]byte, error), error) {
	type assignment struct {
		field       content.FieldPath
		name, value string
	}
	var all []assignment
	for _, text := range assignments {
		name, value, ok := cutAssignment(text)
		if !ok {
			return nil, cli.UsageErrorf(cmd, "--field %s: expected NAME=VALUE", text)
		}
		if operator := operatorAtEnd().FindString(name); operator != "" {
			return nil, operatorError(cmd, text, strings.TrimSuffix(name, operator), operator, value)
		}
		if strings.HasPrefix(value, "=") {
			return nil, cli.UsageErrorf(cmd, `--field %s: use a single = to set a field; quote a value that begins with =: '%s="%s"'`, text, name, value)
		}

		field, err := content.ParseField(name)
		if err != nil {
			return nil, cli.UsageErrorf(cmd, "--field: %v", err)
		}
		all = append(all, assignment{field, name, value})
	}

	return func(data []byte) ([]byte, error) {
		for i, f := range all {
			err := mutation.CheckField(data, f.field, f.name, f.value)
			if change, ok := errors.AsType[*mutation.TypeChangeError](err); ok {
				return nil, &cli.Failure{Err: err, Hint: typeChangeHint(path, assignments, i, change)}
			}
			if err != nil {
				return nil, &cli.UsageError{Reason: err.Error(), Hint: failure.HelpHint(cli.CommandName(cmd))}
			}

			changed, err := content.SetField(data, f.field, f.value)
			if errors.Is(err, content.ErrNotJSON) { // its hint suggests --decode, which --field already implies
				return nil, errtext.New(content.ErrBadField, "%v", err)
			}
			if err != nil {
				return nil, err
			}
			data = changed
		}
		return data, nil
	}, nil
}

// typeChangeHint returns the commands that repeat an update whose assignment at the given index was rejected.
func typeChangeHint(path string, assignments []string, index int, change *mutation.TypeChangeError) string {
	replacedWith := func(replacements ...string) (flags []string) {
		for _, text := range slices.Concat(assignments[:index], replacements, assignments[index+1:]) {
			flags = append(flags, "--field", text)
		}
		return flags
	}

	cleared := replacedWith(change.Field+"=null", assignments[index])
	if !change.NeedsQuotes {
		return changeType.With(path, cleared)
	}

	name, value, _ := cutAssignment(assignments[index])
	return quoteValue.With(path, replacedWith(name+`="`+strings.TrimSpace(value)+`"`), cleared)
}

// operatorAtEnd matches the end of a field name if it is whitespace or the start of a jq operator such as +=
// or |=.
var operatorAtEnd = lazyregexp.New(`\s*(?:[-+*/%|]|//)\s*$|\s+$`)

// operatorError returns the usage error for a jq-style assignment, whose operator would otherwise become part
// of the field name.
func operatorError(cmd *cobra.Command, text, name, operator, value string) error {
	if strings.TrimSpace(operator) == "" {
		return cli.UsageErrorf(cmd, "--field %s: remove the spaces around the equals sign, as in --field %s", text, shellquote.Word(name+"="+strings.TrimSpace(value)))
	}
	return cli.UsageErrorf(cmd, `--field %s: only plain assignment with = is supported; to compute a value, use: update PATH -- jq %s; if the character before = is part of the field name, put the name in double quotes`, text, shellquote.Quote(text))
}

// fieldName matches up to the first "=" outside quotes.
var fieldName = lazyregexp.New(`^([.\[]"(\\.|[^"\\])*"|[^=])*`)

func cutAssignment(text string) (name, value string, ok bool) {
	name = fieldName().FindString(text)
	value, ok = strings.CutPrefix(text[len(name):], "=")
	return name, value, ok
}

// filterThrough returns a function that pipes a value through the command argv. If the command fails, the
// function stores its exit code in *code and returns errFilterFailed.
func filterThrough(a *cli.App, cmd *cobra.Command, argv []string, path string, decodes bool, code *int) (func([]byte) ([]byte, error), error) {
	if err := (runner.Command{Argv: argv}).Check(); err != nil {
		return nil, err
	}
	t, err := a.Sessions.Target(cmd.Context())

	return func(data []byte) ([]byte, error) {
		ctx, stop := context.WithCancelCause(cmd.Context())
		defer stop(nil)

		out := &valueBuffer{limit: a.Sessions.MaxValue(ctx), onFull: stop}
		if decodes {
			out.limit = content.MaxDecoded // the servers' limit applies after compression
		}

		run := a.Processes.ChildCommand(t, argv)
		run.Env = append(run.Env, "ZOOCTL_PATH="+path)
		run.Stdin, run.Stdout = bytes.NewReader(data), out

		status, err := a.Processes.RunStep(ctx, run)
		switch {
		case out.err != nil:
			return nil, out.err
		case err == nil && status != 0:
			*code, err = status, errFilterFailed
		case len(out.data) == 0:
			return data[:0], err // null only if the old value is null
		}
		return out.data, err
	}, err
}

// valueBuffer is an io.Writer that collects a new znode value. If the value exceeds limit bytes, it calls
// onFull and rejects further writes.
type valueBuffer struct {
	limit  int
	onFull func(error)

	data []byte
	err  error
}

func (b *valueBuffer) Write(p []byte) (int, error) {
	if b.err == nil && len(b.data)+len(p) > b.limit {
		b.err = fmt.Errorf("%w: the command prints more than the limit of %d bytes; the znode is unchanged", ops.ErrTooLarge, b.limit)
		b.onFull(b.err)
	}
	if b.err != nil {
		return 0, b.err
	}
	b.data = append(b.data, p...)
	return len(p), nil
}
