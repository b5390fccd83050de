package znode

import (
	"cmp"
	"context"
	"iter"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/internal/znode/internal/grep"
	"github.com/zooctl/zooctl/internal/ops/find"
	"github.com/zooctl/zooctl/ops"
)

// grepFlags are the flags of grep.
type grepFlags struct {
	grep.Options
	fixed, extended, basic                         bool
	pathsOnly, withoutMatch, count, silent, noPath bool
	encoding                                       string
}

func newGrep(a *cli.App) *cobra.Command {
	var g grepFlags

	cmd := &cobra.Command{
		Use:        "grep RE [PATH…]",
		SuggestFor: []string{"search"},
		Short:      "Search the data of znodes for a regular expression",
		Long: `Search the values at and below PATH, and print each matching line with its path and
line number. On a terminal, each path is a heading above its lines.

RE uses Go's regular expression syntax, which is similar to grep -E. If RE has several lines, each
line is a separate pattern. A match can span lines only if RE contains \n, [\s\S] or the s flag, as
in (?is). PATH defaults to the root, or to the current znode in the shell. Long lines are truncated
on a terminal, except with -o wide. -r and -n are accepted but have no effect.

By default, grep does not decompress values, and reports how many compressed values it found. With
--decode, grep searches both compressed and uncompressed values. The size limit for decompression is
the same as for 'get --decode'.

Exit codes:
  1   no matching line was found`,
		Example: `  zooctl grep 'host(name)?=db1' /app
  zooctl grep -l -F 10.0.0.7 /`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Reads(spec.Word, spec.Pattern.ZeroOrMore(), spec.LikeUnixTool("grep"), spec.ExitCodes(exit.No, exit.BadData), spec.IfEmpty("no match")),
		RunE: func(cmd *cobra.Command, args []string) error {
			g.Readable, g.Whole = isTerminalText(a) && !g.pathsOnly && !g.silent, a.IO.Output == "wide"
			m, err := g.compile(cmd, args[0])
			if err := cmp.Or(err, validateDecodeFlag(cmd, g.encoding)); err != nil {
				return err
			}

			return withExpandedPaths(a, cmd, args[1:], func(ctx context.Context, conn *ops.Conn, paths []string) error {
				s := grep.Search{Matcher: m}
				var failures ops.Failures
				noLines := g.pathsOnly || g.withoutMatch || g.count || g.silent
				values := decompressor{transformer: valueTransformer{compression: g.encoding, rawOutput: noLines || isRawOutput(a)}, failures: &failures}
				err := g.print(a, &s, values.decompressAll(find.Subtrees(ctx, conn, paths, ops.ScanOptions{Data: true, HidePlaceholders: true}, &failures)), &failures)

				if warning := values.warning(); warning != "" && !(s.Selected && g.silent) {
					a.IO.Notice("grep: " + warning)
				}
				if hint := m.SyntaxHint(); hint != "" && err == nil {
					a.IO.Notice("grep: " + hint)
				}

				switch {
				case s.Selected && g.silent:
					return nil
				case !s.Selected && err == nil:
					err = cli.Reported(exit.No)
				}
				return cmp.Or(failures.OrNil(), err)
			})
		},
	}

	f := cmd.Flags()
	f.BoolVarP(&g.IgnoreCase, "ignore-case", "i", false, "ignore case")
	f.BoolVarP(&g.fixed, "fixed-strings", "F", false, "treat RE as literal text")
	f.BoolVarP(&g.extended, "extended-regexp", "E", false, `use grep -E syntax, including \< and \>`)
	f.BoolVarP(&g.basic, "basic-regexp", "G", false, `use basic grep syntax, including \| and \+`)
	// Package unixcompat rewrites this flag to the first argument.
	f.StringArrayP("regexp", "e", nil, "search for `RE`, in place of the first argument; may be repeated")

	f.BoolVarP(&g.Invert, "invert-match", "v", false, "select the lines that do not match")
	f.BoolVarP(&g.Word, "word-regexp", "w", false, "match whole words only")
	f.BoolVarP(&g.Line, "line-regexp", "x", false, "match whole lines only")
	f.IntVarP(&g.MaxCount, "max-count", "m", 0, "stop after `N` matching lines in each znode")

	f.BoolVar(&g.OnlyMatching, "only-matching", false, "print only the matching part of each line")
	f.BoolVar(&g.noPath, "no-path", false, "print matching lines without their paths (alias: -h, if placed before RE)")
	f.BoolVarP(&g.pathsOnly, "paths-only", "l", false, "print only the paths of matching znodes")
	f.BoolVarP(&g.withoutMatch, "files-without-match", "L", false, "print only the paths of znodes with no match")
	f.BoolVarP(&g.count, "count", "c", false, "print the number of matching lines per znode")
	f.BoolVarP(&g.silent, "silent", "q", false, "print nothing, and stop at the first match")

	addDecodeFlag(cmd, &g.encoding, "decompress the values first")
	addSyncFlag(cmd)
	spec.RateFlag(cmd)

	return cmd
}

func (g *grepFlags) compile(cmd *cobra.Command, text string) (*grep.Matcher, error) {
	switch {
	case btoi(g.fixed)+btoi(g.extended)+btoi(g.basic) > 1:
		return nil, cli.UsageErrorf(cmd, "-E, -F and -G cannot be used together")
	case g.pathsOnly && g.withoutMatch:
		return nil, cli.UsageErrorf(cmd, "-l and -L cannot be used together")
	case cmd.Flags().Changed("max-count") && g.MaxCount < 1:
		return nil, cli.UsageErrorf(cmd, "-m must be at least 1")
	case g.fixed:
		g.Syntax = grep.Fixed
	case g.extended:
		g.Syntax = grep.Extended
	case g.basic:
		g.Syntax = grep.Basic
	}

	if g.pathsOnly || g.withoutMatch || g.silent {
		g.MaxCount, g.OnlyMatching = 1, false
	}

	m, err := grep.Compile(text, g.Options)
	if err != nil {
		return nil, cli.UsageErrorf(cmd, "%v", err)
	}
	return m, nil
}

func (g *grepFlags) print(a *cli.App, s *grep.Search, visits iter.Seq2[ops.Visit, error], failures *ops.Failures) error {
	switch {
	case g.silent:
		for _, err := range s.Lines(visits) {
			return err
		}
		return nil
	case g.withoutMatch:
		return a.IO.Print(g.countTable(rowsOrFailures(s.WithoutMatch(visits), failures)))
	case g.count && !g.pathsOnly:
		return a.IO.Print(g.countTable(rowsOrFailures(s.Counts(visits), failures)))
	}
	return a.IO.Print(g.matchView(s.Matcher, rowsOrFailures(s.Lines(visits), failures), a.IO.Terminal))
}

func (g *grepFlags) countTable(counts iter.Seq2[grep.Count, error]) render.View {
	columns := []render.Column[grep.Count]{
		{Name: "path", Cell: func(c grep.Count) any { return render.Path(c.Path) }},
		{Name: "lines", Cell: func(c grep.Count) any { return c.Lines }},
	}
	if g.withoutMatch {
		columns = columns[:1]
	} else if g.noPath {
		columns = columns[1:]
	}
	return render.Table[grep.Count]{Rows: counts, Columns: columns}
}

func (g *grepFlags) matchView(matcher *grep.Matcher, found iter.Seq2[grep.Match, error], terminal bool) render.View {
	columns := []render.Column[grep.Match]{
		{Name: "path", Cell: func(m grep.Match) any { return render.Path(m.Path) }},
		{Name: "line", Cell: func(m grep.Match) any { return m.Line }},
		{
			Name: "text",
			Cell: func(m grep.Match) any {
				if terminal {
					return matcher.Excerpt(m)
				}
				return m.Text
			},
		},
	}

	switch {
	case g.pathsOnly:
		return render.Table[grep.Match]{Rows: found, Columns: columns[:1]}
	case g.noPath:
		return render.Table[grep.Match]{Rows: found, Columns: columns[2:]}
	}
	return searchResults{Rows: found, Columns: columns, matcher: matcher}
}

// searchResults is a table of matching lines that implements [render.Search].
type searchResults struct {
	render.Table[grep.Match]

	matcher *grep.Matcher
}

var _ render.Search = searchResults{}

func (r searchResults) Matches() iter.Seq2[render.Match, error] {
	return func(yield func(render.Match, error) bool) {
		for m, err := range r.Rows {
			if !yield(render.Match{Path: m.Path, Line: m.Line, Text: r.matcher.Excerpt(m)}, err) {
				return
			}
		}
	}
}
