package znode

import (
	"cmp"
	"fmt"
	"iter"
	"runtime"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/internal/ops/content"
	"github.com/zooctl/zooctl/ops"
)

// addDecodeFlag registers --decode. The parameter what describes its effect for the help text.
func addDecodeFlag(cmd *cobra.Command, encoding *string, what string) {
	cmd.Flags().StringVar(encoding, "decode", "", "`"+strings.Join(content.Encodings(), "|")+"`: "+what+"; auto detects the compression format")
	spec.Choices(cmd.Flags(), "decode", content.Encodings()...)
}

func validateDecodeFlag(cmd *cobra.Command, encoding string) error {
	if cmd.Flags().Changed("decode") && !slices.Contains(content.Encodings(), encoding) {
		return cli.UsageErrorf(cmd, "--decode %s: expected one of %s", encoding, strings.Join(content.Encodings(), ", "))
	}
	return nil
}

// isRawOutput reports whether values are written as raw, unformatted bytes.
func isRawOutput(a *cli.App) bool { return !a.IO.Terminal && cmp.Or(a.IO.Output, "text") == "text" }

// decompressor decompresses the values found by a tree walk. Uncompressed values pass through unchanged.
type decompressor struct {
	transformer valueTransformer
	failures    *ops.Failures
	skipped     int // number of values left compressed because --decode does not cover their format
}

// decompressAll yields the visits with their values decompressed. A corrupt or oversized value is added to
// d.failures.
func (d *decompressor) decompressAll(visits iter.Seq2[ops.Visit, error]) iter.Seq2[ops.Visit, error] {
	return func(yield func(ops.Visit, error) bool) {
		for v, err := range visits {
			data, failed := d.decompress(v.Data)
			v.Data = data
			if failed != nil {
				v.Data, v.Err = nil, failed
				*d.failures = append(*d.failures, &ops.Error{Op: "read", Path: v.Path, Err: failed})
			}

			large := failed != nil || len(v.Data) > maxFormattedBytes
			if !yield(v, err) {
				return
			}
			if large {
				runtime.GC() // otherwise several large values accumulate between collections
			}
		}
	}
}

func (d *decompressor) decompress(data []byte) ([]byte, error) {
	switch found, asked := content.EncodingOf(data), d.transformer.compression; {
	case found != "" && (asked == found || asked == "auto"):
		return d.transformer.transform(data)
	case found != "":
		d.skipped++
	case asked == "snappy": // raw snappy blocks have no magic number, so just try to decode
		if plain, err := d.transformer.transform(data); err == nil {
			return plain, nil
		}
	}
	return data, nil
}

// warning returns a message about skipped compressed values, or "".
func (d *decompressor) warning() string {
	switch d.skipped {
	case 0:
		return ""
	case 1:
		return "note: 1 value is compressed, so its text was not searched; use --decode auto to search it"
	}
	return fmt.Sprintf("note: %d values are compressed, so their text was not searched; use --decode auto to search them", d.skipped)
}
