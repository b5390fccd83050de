package znode

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"iter"
	"regexp"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/exit"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/find"
)

// match is a line of a value in which the expression of grep matches.
type match struct {
	Path string `json:"path"`
	Line int    `json:"line"`
	Text string `json:"text"`

	at []int // where it matches in Text
}

func newGrep(a *cli.App) *cobra.Command {
	var ignoreCase, fixed, pathsOnly bool
	cmd := &cobra.Command{
		Use:   "grep RE [PATH…]",
		Short: "Search the data of znodes for a regular expression",
		Long: `Grep searches the data of the znodes at PATH and of all below them. For each line
in which RE matches it prints the path, the number of the line and the line; a terminal
shows only a part of a long one. Without a PATH it searches the working directory of the
shell, or everything. It exits with 1 if nothing matches.

RE has the syntax of Go, which is that of grep -E for most purposes.` + patternHelp,
		Example: `  zooctl grep 'host(name)?=db1' /app
  zooctl grep -l -F 10.0.0.7 /`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Reads(spec.Word, spec.Pattern.ZeroOrMore(), spec.Walks, spec.Exits(exit.No)),
		RunE: func(cmd *cobra.Command, args []string) error {
			text := args[0]
			if fixed {
				text = regexp.QuoteMeta(text)
			}
			if ignoreCase {
				text = "(?i)" + text
			}
			re, err := regexp.Compile(text)
			if err != nil {
				return cli.UsageErrorf(cmd, "%v", err)
			}
			return read(a, cmd, args[1:], func(ctx context.Context, conn *ops.Conn, paths []string) error {
				var failures ops.Failures
				some := false
				found := func(yield func(match, error) bool) {
					for m, err := range grep(find.Subtrees(ctx, conn, paths, ops.ScanOptions{Data: true}, &failures), re, pathsOnly) {
						some = some || err == nil
						if !yield(m, err) {
							return
						}
					}
				}
				err := a.Print(matchList(orFailures(found, &failures), pathsOnly, a.Terminal))
				if !some && err == nil {
					err = cli.Reported(exit.No)
				}
				return cmp.Or(failures.OrNil(), err)
			})
		},
	}
	cmd.Flags().BoolVarP(&ignoreCase, "ignore-case", "i", false, "ignore case")
	cmd.Flags().BoolVarP(&fixed, "fixed-strings", "F", false, "take RE as literal text")
	cmd.Flags().BoolVarP(&pathsOnly, "paths-only", "l", false, "print nothing but the paths")
	addSync(cmd)
	return cmd
}

// grep finds the lines in which re matches, or the first of each znode.
func grep(visits iter.Seq2[ops.Visit, error], re *regexp.Regexp, once bool) iter.Seq2[match, error] {
	return func(yield func(match, error) bool) {
		for v, err := range visits {
			if err != nil {
				yield(match{}, err)
				return
			}
			if !re.Match(v.Data) {
				continue
			}
			if !utf8.Valid(v.Data) {
				if !yield(match{Path: v.Path, Line: 1, Text: fmt.Sprintf("(%d bytes that are no text)", len(v.Data))}, nil) {
					return
				}
				continue
			}
			number, found := 0, false
			for line := range bytes.Lines(v.Data) {
				number++
				line = bytes.TrimRight(line, "\r\n")
				at := re.FindIndex(line)
				if at == nil {
					continue
				}
				found = true
				if !yield(match{v.Path, number, string(line), at}, nil) {
					return
				}
				if once {
					break
				}
			}
			if !found && !yield(match{Path: v.Path, Line: 1, Text: "(the match spans lines)"}, nil) {
				return
			}
		}
	}
}

func matchList(found iter.Seq2[match, error], pathsOnly, terminal bool) render.View {
	columns := []render.Column[match]{{Name: "path", Cell: func(m match) any { return m.Path }}}
	if !pathsOnly {
		columns = append(columns,
			render.Column[match]{Name: "line", Cell: func(m match) any { return m.Line }},
			render.Column[match]{Name: "text", Cell: func(m match) any {
				if terminal {
					return m.excerpt()
				}
				return m.Text
			}},
		)
	}
	return render.Table[match]{Rows: found, Columns: columns}
}

// excerptSide is how many bytes of a long line are shown before and after a match.
const excerptSide = 60

// excerpt is the part of a long line around the match.
func (m match) excerpt() string {
	if len(m.Text) <= 3*excerptSide || m.at == nil {
		return m.Text
	}
	from, to := max(0, m.at[0]-excerptSide), min(len(m.Text), min(m.at[1], m.at[0]+excerptSide)+excerptSide)
	for from > 0 && !utf8.RuneStart(m.Text[from]) {
		from--
	}
	for to < len(m.Text) && !utf8.RuneStart(m.Text[to]) {
		to++
	}
	text := m.Text[from:to]
	if from > 0 {
		text = "…" + text
	}
	if to < len(m.Text) {
		text += "…"
	}
	return text
}
