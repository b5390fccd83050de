package repl

import (
	"cmp"
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/argument"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/zkcompat"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/children"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/sample"
	"github.com/zooctl/zooctl/internal/completion"
	"github.com/zooctl/zooctl/internal/zk/pattern"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/shell"
)

const (
	// maxSuggested is the maximum number of znodes or files suggested at once.
	maxSuggested = 500
	// maxSorted is the maximum number of names put into natural order per key press.
	maxSorted = 2000
	// maxFuzzyMatches is the maximum number of fuzzy matches.
	maxFuzzyMatches = 20
)

// pathCompletion carries path suggestions from completePath back to complete. It travels in the context, because
// cobra sits between the two.
type pathCompletion struct {
	paths   []shell.Suggestion
	handled bool
}

type completionKey struct{}

// complete returns the completions of the last word, or fuzzy matches if there are none.
func complete(ctx context.Context, a *cli.App, root *cobra.Command, words []string) []shell.Suggestion {
	var c pathCompletion
	ctx = context.WithValue(ctx, completionKey{}, &c)
	if len(words) > 1 && words[0] == "zooctl" {
		words = words[1:]
	}
	if len(words) > 1 {
		words = expandAlias(a, words)
	}

	list, file := suggest(ctx, a, root, words)
	last := len(words) - 1
	if words[last] == "-" {
		list = mergeShorthands(list)
	}

	if last == 0 {
		list = append(list, suggestAliases(a, words[0])...)
		if len(list) == 0 {
			list = suggestZkCli(words[0])
		}
	} else if file && !c.handled && len(list) == 0 {
		list = suggestFiles(a, words[last])
	}

	// A fuzzy match would replace the NAME= of an assignment with another name.
	isAssignment := strings.Contains(words[last], "=")
	if c.handled || len(list) > 0 || words[last] == "" || isAssignment || ctx.Err() != nil {
		return append(c.paths, list...)
	}

	begin := ""
	if strings.HasPrefix(words[last], "-") {
		begin = "--"
	}
	list, _ = suggest(ctx, a, root, append(words[:last:last], begin))

	var names []string
	for _, s := range list {
		names = append(names, s.Text)
	}
	var near []shell.Suggestion
	for _, name := range shell.Fuzzy(names, words[last], maxFuzzyMatches) {
		near = append(near, list[slices.Index(names, name)])
	}
	return near
}

// suggest is like [cli.Completer.Suggest], but it takes command names from root instead of building all commands again.
func suggest(ctx context.Context, a *cli.App, root *cobra.Command, words []string) (list []shell.Suggestion, file bool) {
	if len(words) > 1 || strings.HasPrefix(words[0], "-") {
		return cli.NewCompleter(a).Suggest(ctx, words)
	}
	for _, c := range root.Commands() {
		if !c.Hidden && strings.HasPrefix(c.Name(), words[0]) {
			list = append(list, shell.Suggestion{Text: c.Name(), Description: c.Short})
		}
	}
	return list, false
}

// mergeShorthands gives each flag a single menu row. A shorthand, which follows its long form in list, is
// moved into the long form's description.
func mergeShorthands(list []shell.Suggestion) (joined []shell.Suggestion) {
	for _, s := range list {
		long := len(joined) - 1
		if long >= 0 && len(s.Text) == len("-x") && s.Description == joined[long].Description {
			joined[long].Description = s.Text + ", " + s.Description
		} else {
			joined = append(joined, s)
		}
	}
	return joined
}

// suggestFiles suggests the local files that start with text. It suggests nothing for an empty word, which
// may not be meant as a file at all.
func suggestFiles(a *cli.App, text string) []shell.Suggestion {
	if text == "" {
		return nil
	}

	name := strings.TrimPrefix(text, "@")
	dir, stem := filepath.Split(name)
	typed := strings.TrimSuffix(text, stem)
	dir = a.Shell.LocalPath(dir)
	files, _ := os.ReadDir(cmp.Or(dir, ".")) // completion shows no errors
	files = slices.DeleteFunc(files, func(f os.DirEntry) bool {
		return !strings.HasPrefix(f.Name(), stem) || (stem == "" && f.Name()[0] == '.')
	})

	var all []shell.Suggestion
	// Tab inserts the common prefix, so add a hidden entry that stands for the omitted names.
	if total := len(files); total > maxSuggested {
		all = append(all, shell.Suggestion{Text: typed + files[total-1].Name(), Total: total, Hidden: true})
		files = files[:maxSuggested]
	}

	for _, f := range files {
		info, err := os.Stat(filepath.Join(dir, f.Name())) // follows symbolic links
		isDir := err == nil && info.IsDir()
		all = append(all, shell.Suggestion{Text: typed + f.Name(), Open: isDir, Parent: isDir})
	}
	return all
}

// suggestAliases suggests the aliases whose names start with text.
func suggestAliases(a *cli.App, text string) []shell.Suggestion {
	var all []shell.Suggestion
	for _, name := range slices.Sorted(maps.Keys(a.Shell.Aliases)) {
		if strings.HasPrefix(name, text) {
			all = append(all, shell.Suggestion{Text: name, Description: shell.Quote(a.Shell.Aliases[name])})
		}
	}
	return all
}

// suggestZkCli suggests the zkCli.sh commands that start with text and have a different name in zooctl.
func suggestZkCli(text string) []shell.Suggestion {
	var all []shell.Suggestion
	for _, zk := range zkcompat.ZkCli() {
		if zk.Form != "" && !zk.Old && strings.HasPrefix(zk.Name, text) {
			all = append(all, shell.Suggestion{Text: zk.Name, Description: zk.Form})
		}
	}
	return all
}

// completePath suggests the znodes in dir whose names begin with stem, or fuzzy matches if there are none.
// typed is the text before the stem. It returns false for a line with its own settings, such as another
// ensemble.
func (cc *childCache) completePath(cmd *cobra.Command, a *cli.App, dir, typed, stem string) bool {
	c, ok := cmd.Context().Value(completionKey{}).(*pathCompletion)
	if !ok || hasOwnSettings(cmd, a) {
		shell.Later(cmd.Context())
		return false
	}

	c.handled = true
	all, err := cc.namesBelow(cmd, a, dir)
	if err != nil {
		children.ReportToCompletion(cmd.Context(), err)
		return true
	}

	// A sample may lack the typed name. Replacing it would point a command such as rm at other znodes in every match.
	names := cli.WithPrefix(all.names, stem)
	if len(names) == 0 && !all.isSample {
		names = shell.Fuzzy(all.names, stem, maxFuzzyMatches)
	}

	total := len(names)
	// Tab inserts the common prefix, so add an entry that stands for the omitted names.
	if total > maxSuggested {
		c.paths = append(c.paths, shell.Suggestion{Text: typed + cli.CommonPrefix(names[0], names[total-1]), Hidden: true})
	}

	if total > 0 && strings.HasPrefix(names[0], stem) { // fuzzy matches keep their ranking
		names = slices.SortedFunc(slices.Values(names[:min(total, maxSorted)]), children.Compare)
	}
	names = names[:min(len(names), maxSuggested)]

	about := cc.describe(names, all.pathOf)
	// The description determines whether a space or a slash follows an accepted name.
	if i := slices.Index(names, stem); (total == 1 || i >= 0) && about[max(i, 0)].fetchedAt.IsZero() && !a.Sessions.PromptState().Disconnected {
		completion.Report(cmd.Context(), completion.Pending)
	}

	locations := spec.Of(cmd).Takes(spec.Location)
	for i, name := range names {
		if strings.ContainsFunc(name, unicode.IsControl) {
			continue // control characters cannot be typed
		}

		s := shell.Suggestion{Text: typed + name, Open: true}
		if typed == "" {
			s.Text = argument.EscapeRelative(name, locations)
		}
		s.Description = about[i].text
		s.Parent = about[i].hasChildren
		s.Ephemeral = about[i].ephemeral
		// Append no space if the user may continue with a child's name.
		s.Open = !about[i].isLeaf() || spec.Has(cmd, spec.NamesNewZnodes)
		if strings.HasSuffix(name, " ") {
			s.Description = strings.TrimSuffix("ends with a space, "+s.Description, ", ")
		}
		c.paths = append(c.paths, s)
	}

	if len(c.paths) > 0 {
		c.paths[0].Total = total
	}
	return true
}

// hasOwnSettings reports whether the line being completed has a global flag or names an ensemble. Such a line cannot
// use the cache's session.
func hasOwnSettings(cmd *cobra.Command, a *cli.App) bool {
	hasFlag := false
	cmd.Root().PersistentFlags().VisitAll(func(f *pflag.Flag) { hasFlag = hasFlag || f.Changed })
	return hasFlag || a.Line.Ensemble.Count() > 0
}

// childNames lists the names that can follow a path or a pattern.
type childNames struct {
	names    []string                 // sorted
	pathOf   func(name string) string // returns a znode with that name
	isSample bool                     // the names come from some matches of a pattern
}

// namesBelow returns the names that can follow dir, which may have wildcards if cmd accepts them.
func (cc *childCache) namesBelow(cmd *cobra.Command, a *cli.App, dir string) (childNames, error) {
	glob := a.Shell.Pattern(dir)
	if pattern.HasMeta(glob) && spec.Of(cmd).Takes(spec.Pattern) {
		paths, err := cc.readSample(cmd.Context(), a, "children of "+glob, func(ctx context.Context, conn *ops.Conn) ([]string, error) {
			return sample.Children(ctx, conn, glob)
		})
		if err != nil || len(paths) > 0 {
			names, pathOf := sample.Names(paths)
			return childNames{names: names, pathOf: pathOf, isSample: true}, err
		}
	}

	names, err := cc.children(cmd.Context(), a, dir)
	return childNames{names: names, pathOf: func(name string) string { return ops.Join(dir, name) }}, err
}
