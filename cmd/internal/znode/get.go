package znode

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"runtime"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/data/mutation"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/display"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/ops/content"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/ops"
)

const separateValues hints.Hint = "to tell them apart, use `zooctl get -o json {paths}`; for plain lines, use `zooctl grep --no-path . {paths}`, which also prints the values of all descendants"

// getResult is the JSON and YAML output of get for one znode.
type getResult struct {
	Path string `json:"path"`
	render.Payload
	Stat ops.Stat `json:"stat"`
}

// getFlags holds the flags of get.
type getFlags struct {
	field        string
	compression  string
	textEncoding textEncodingFlags
}

func newGet(a *cli.App) *cobra.Command {
	var f getFlags
	cmd := &cobra.Command{
		Use:        "get PATH…",
		Aliases:    []string{"cat", "read"},
		SuggestFor: []string{"show", "print", "mget", "kv"},
		Short:      "Print the data of znodes",
		Long: `Print the values of znodes.

When output is piped, values are written byte for byte, with no separator between them. Use -o json
to keep multiple values apart. On a terminal, zooctl indents JSON, decodes compressed data and
protobuf, and escapes control characters. Other binary data is truncated, except with -o wide.

JSON output includes the Stat. A UTF-8 value is in the "data" field, and any other value is
base64-encoded in "data_b64".`,
		Example: `  zooctl get /app/config
  zooctl get --field .port '/brokers/ids/*'`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Reads(spec.Pattern.OneOrMore(), spec.ExitCodes(exit.BadData)),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.run(a, cmd, args)
		},
	}

	cmd.Flags().StringVar(&f.field, "field", "", "`NAME`: print one field of each JSON value, such as .a.b, .servers[0] or .\"a b\"")
	addDecodeFlag(cmd, &f.compression, "decompress the value first")
	a.Shell.ZkCliFlag(cmd, &f.textEncoding.base64, "base64", "b")
	a.Shell.ZkCliFlag(cmd, &f.textEncoding.hex, "hex", "x")
	addWatchFlag(a, cmd, dataWatchKeys)
	addStatFlag(cmd)
	addSyncFlag(cmd)
	spec.RateFlag(cmd)

	return cmd
}

// run prints the values of the znodes that args name.
func (f *getFlags) run(a *cli.App, cmd *cobra.Command, args []string) error {
	v := valueTransformer{compression: f.compression, typedField: f.field, textEncoding: f.textEncoding, rawOutput: isRawOutput(a)}
	if err := validateDecodeFlag(cmd, f.compression); err != nil {
		return err
	}
	if cmd.Flags().Changed("field") {
		var err error
		if v.field, err = content.ParseField(f.field); err != nil {
			return cli.UsageErrorf(cmd, "--field: %v", err)
		}
	}

	return withExpandedPaths(a, cmd, args, func(ctx context.Context, conn *ops.Conn, paths []string) error {
		found, err := conn.ReadAll(lastReadContext(ctx, a, paths), paths, ops.Want{Data: true})
		if err != nil {
			return err
		}

		values := valueIterator{transformer: v, paths: paths, found: found}
		if !values.next() {
			return values.failures
		}

		lines := v.field != "" || f.textEncoding != (textEncodingFlags{}) || cmd.Flags().Changed("watch")
		if err := a.IO.Print(render.Data{Many: isList(a, args, paths), Lines: lines, Stream: values.all}); err != nil {
			return err
		}

		if v.rawOutput && !lines && values.missingSeparator.Missing() {
			a.IO.Notice("get: the values were printed without a separator; " + a.IO.Addressed(separateValues.With(args)))
		}
		return cmp.Or(printStatsIfRequested(a, cmd, values.stats), values.failures.OrNil())
	})
}

// textEncodingFlags holds the zkCli.sh flags that print a value as base64 or as a hex dump.
type textEncodingFlags struct{ base64, hex bool }

func (f textEncodingFlags) format(data []byte) []byte {
	switch {
	case f.hex:
		return []byte(strings.TrimSuffix(hex.Dump(data), "\n"))
	case f.base64:
		return base64.StdEncoding.AppendEncode(nil, data)
	}
	return data
}

// valueTransformer describes how to transform a value for output: decompression, field selection and text encoding.
type valueTransformer struct {
	compression  string
	field        content.FieldPath
	typedField   string // field as the user wrote it
	textEncoding textEncodingFlags
	rawOutput    bool // the output is raw bytes, with no formatting
}

func (v valueTransformer) transform(data []byte) ([]byte, error) {
	var err error
	if v.compression != "" {
		data, err = content.Decode(data, v.compression)
	}
	if err == nil && v.field != "" {
		data, err = v.selectField(data)
	}
	if err == nil && v.compression != "" && !v.rawOutput && tooLargeToFormat(data) {
		return nil, errtext.New(content.ErrEncoding, "the value expands to more than %d MiB of output: send it to a file or pipe, without -o", maxFormattedBytes>>20)
	}
	return v.textEncoding.format(data), err
}

// selectField is like [content.Field], but adds a hint if the field's name lacks quotes.
func (v valueTransformer) selectField(data []byte) ([]byte, error) {
	value, err := content.Field(data, v.field)
	if !errors.Is(err, content.ErrNoField) {
		return value, err
	}

	if quoted, ok := mutation.QuoteSplitKey(data, v.field, v.typedField); ok {
		return nil, &cli.Failure{Err: err, Hint: mutation.SplitKeyAdvice(quoted)}
	}
	return nil, err
}

// maxFormattedBytes limits the size of a decompressed value after escaping. Formatting needs several times that
// much memory.
const maxFormattedBytes = 16 << 20

// tooLargeToFormat reports whether data exceeds maxFormattedBytes bytes once its control characters are escaped.
func tooLargeToFormat(data []byte) bool {
	size := len(data)
	for i := 0; i < len(data) && size <= maxFormattedBytes; i++ {
		if data[i] < ' ' && data[i] != '\n' {
			size += len(`u0000`)
		}
	}
	return size > maxFormattedBytes
}

// valueIterator transforms the values that get has read. It handles one at a time to limit memory use,
// because each may decompress to [content.MaxDecoded] bytes.
type valueIterator struct {
	transformer valueTransformer
	paths       []string // paths not yet processed
	found       []ops.Found

	current          render.Datum
	stats            []statResult
	failures         ops.Failures
	missingSeparator display.SeparatorDetector
}

// next moves to the next value that can be shown, and reports whether there is one.
func (v *valueIterator) next() bool {
	large := len(v.current.Bytes) > maxFormattedBytes
	v.current = render.Datum{}

	for len(v.paths) > 0 {
		if large {
			runtime.GC() // otherwise several large values accumulate between collections
		}

		path, f := v.paths[0], v.found[0]
		v.paths, v.found = v.paths[1:], v.found[1:]
		data, err := f.Data, f.Err
		if err == nil {
			data, err = v.transformer.transform(data)
		}
		if err != nil {
			v.failures = append(v.failures, &ops.Error{Op: "get", Path: path, Err: err})
			large = errors.Is(err, content.ErrEncoding)
			continue
		}

		v.stats = append(v.stats, statResult{Path: path, Stat: f.Stat})
		v.current = render.Datum{Name: path, Bytes: data}
		v.missingSeparator.Add(data)
		if !v.transformer.rawOutput {
			v.current.Value = getResult{path, render.Bytes(data), f.Stat}
		}
		return true
	}

	return false
}

// all yields the current value and the following ones.
func (v *valueIterator) all(yield func(render.Datum) bool) {
	for yield(v.current) {
		if !v.next() {
			return
		}
	}
}
