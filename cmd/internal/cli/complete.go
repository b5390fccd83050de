package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/argument"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/guess"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/unixcompat"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/children"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/sample"
	"github.com/zooctl/zooctl/internal/completion"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/shell"
)

// ManyPaths makes [App.RunsCommand] accept any number of paths.
const ManyPaths = 1 << 20

// completionTimeout limits how long Tab completion waits for the servers.
const completionTimeout = 2 * time.Second

// completionLimit is the maximum number of znodes suggested at once.
const completionLimit = 500

// Completer suggests the next word of a command line. It is a client of an [App], because it parses the incomplete
// line and reads znodes just as the command would.
type Completer struct{ app *App }

// NewCompleter returns a Completer that uses the settings, ensemble and current znode of a.
func NewCompleter(a *App) *Completer { return &Completer{app: a} }

// paths returns a completion function that completes the first n arguments as znode paths.
func (c *Completer) paths(n int) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, word string) ([]string, cobra.ShellCompDirective) {
		switch {
		case c.app.Line.parsed.HasDoubleDash():
			return nil, cobra.ShellCompDirectiveDefault // the child command and its arguments
		case len(args) >= n:
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return c.completePath(cmd, word)
	}
}

// pathCompletionTimeout returns how long the completion of a path may wait for the servers.
func (c *Completer) pathCompletionTimeout() time.Duration {
	switch {
	case !c.app.Shell.Interactive:
		return completionTimeout
	case c.app.Line.Ensemble.Count() == 0 && c.app.Sessions.PromptState().Disconnected:
		return completion.OutageTimeout
	}
	return completion.Timeout // zooctl's own shell completes in the background
}

func (c *Completer) completePath(cmd *cobra.Command, word string) ([]string, cobra.ShellCompDirective) {
	const directive = cobra.ShellCompDirectiveNoSpace | cobra.ShellCompDirectiveNoFileComp
	if err := c.app.resolveSettings(cmd); err != nil {
		return nil, cobra.ShellCompDirectiveError
	}

	ctx, cancel := context.WithTimeout(cmd.Context(), c.pathCompletionTimeout())
	defer cancel()
	defer cmd.SetContext(cmd.Context())
	cmd.SetContext(ctx) // for CompletePath

	cut := strings.LastIndexByte(word, '/') + 1
	typed, stem := word[:cut], word[cut:]
	dir := c.app.Shell.Dir
	if trimmed := strings.TrimSuffix(typed, "/"); trimmed != "" {
		dir = c.app.Shell.Path(trimmed)
	} else if typed != "" {
		dir = "/"
	}

	if c.app.Shell.CompletePath != nil && c.app.Shell.CompletePath(cmd, c.app, dir, typed, stem) {
		return nil, directive
	}

	conn, err := c.app.Sessions.Conn(ctx)
	if err != nil {
		children.ReportToCompletion(ctx, err)
		return nil, cobra.ShellCompDirectiveError
	}
	known, pathOf, err := c.namesBelow(ctx, cmd, conn, dir)
	if err != nil {
		children.ReportToCompletion(ctx, err)
		return nil, directive
	}

	names := WithPrefix(known, stem)
	var paths []string
	if n := len(names); n > completionLimit {
		paths = append(paths, omittedSuggestions(typed+CommonPrefix(names[0], names[n-1]), n))
		names = names[:completionLimit]
	}

	for _, name := range c.addSlashToParents(ctx, cmd, conn, pathOf, stem, names) {
		if strings.ContainsFunc(name, unicode.IsControl) {
			continue // control characters cannot be typed
		}
		path := typed + name
		if word == "" {
			path = argument.EscapeRelative(name, false)
		}
		if strings.HasSuffix(name, " ") {
			path += "\tends with a space" // cobra would trim the space without a description after it
		}
		paths = append(paths, path)
	}

	return paths, directive
}

// omittedSuggestions returns the suggestion that stands for those beyond completionLimit. Shells insert the common
// prefix of all suggestions, so its text is the common prefix of the full list.
func omittedSuggestions(common string, total int) string {
	return fmt.Sprintf("%s\t%d of %d are shown", common, completionLimit, total)
}

// namesBelow returns the sorted names that can follow dir, which may have wildcards if cmd accepts them. pathOf
// returns a znode with such a name.
func (c *Completer) namesBelow(ctx context.Context, cmd *cobra.Command, conn *ops.Conn, dir string) (names []string, pathOf func(name string) string, err error) {
	if spec.Of(cmd).Takes(spec.Pattern) {
		paths, err := sample.Children(ctx, conn, c.app.Shell.Pattern(dir))
		if err != nil || len(paths) > 0 {
			names, pathOf = sample.Names(paths)
			return names, pathOf, err
		}
	}

	if !c.marksParents() {
		ctx = session.CloseAfterRead(c.app.Sessions.Disposable(ctx))
	}

	names, _, err = conn.Children(ctx, dir)
	names = children.Visible(names)
	slices.Sort(names)
	return names, func(name string) string { return ops.Join(dir, name) }, err
}

// marksParents reports whether a 'zooctl completion' script has asked for a slash after the names that have children.
func (c *Completer) marksParents() bool { return c.app.Shell.Getenv("ZOOCTL_COMPLETE_PARENTS") != "" }

// addSlashToParents appends "/" to the names that have children, so that Tab can descend into them. It does so only
// if [Completer.marksParents] is true.
//
// Write commands reject a trailing slash, so for them only a unique match gets one, on the second Tab. The
// first Tab offers both forms, which makes the shell insert the name without a trailing space.
func (c *Completer) addSlashToParents(ctx context.Context, cmd *cobra.Command, conn *ops.Conn, pathOf func(name string) string, stem string, names []string) []string {
	declared := spec.Of(cmd)
	reads := declared.Access == spec.AccessRead && declared.Traits&(spec.Program|spec.ChangesFiles) == 0
	if !c.marksParents() || (!reads && len(names) != 1) {
		return names
	}

	paths := make([]string, len(names))
	for i, name := range names {
		paths[i] = pathOf(name)
	}

	found, _ := readChildCounts(c.app.Sessions.Disposable(ctx), conn, paths) // on error, offer the plain names
	for i, f := range found {
		switch {
		case f.Stat.NumChildren == 0:
		case reads || names[i] == stem:
			names[i] += "/"
		default:
			names = append(names, names[i]+"/")
		}
	}
	return names
}

// fewSuggestions is the number of znodes whose Stats and placeholders fit into one batch of reads.
const fewSuggestions = 50

// readChildCounts reads the Stats of znodes, without counting placeholders as children. It is the last read of a
// completion. For a few znodes, it looks for all placeholders in advance, so that one round trip can also close the
// session.
func readChildCounts(ctx context.Context, conn *ops.Conn, paths []string) ([]ops.Found, error) {
	if len(paths) > fewSuggestions {
		return conn.ReadAll(ctx, paths, ops.Want{Stat: true, HidePlaceholders: true})
	}

	all := slices.Clone(paths)
	for _, path := range paths {
		all = append(all, ops.Join(path, recipelayout.Placeholder))
	}
	found, err := conn.ReadAll(session.CloseAfterRead(ctx), all, ops.Want{Stat: true})
	if err != nil {
		return nil, err
	}

	found, placeholders := found[:len(paths)], found[len(paths):]
	for i, placeholder := range placeholders {
		if placeholder.Err == nil && found[i].Stat.NumChildren > 0 {
			found[i].Stat.NumChildren--
		}
	}
	return found, nil
}

// WithPrefix returns the elements of sorted that start with text. It uses binary search, because it may run
// on 100,000 names for each key press.
func WithPrefix(sorted []string, text string) []string {
	first, _ := slices.BinarySearch(sorted, text)
	rest := sorted[first:]
	return rest[:sort.Search(len(rest), func(i int) bool { return !strings.HasPrefix(rest[i], text) })]
}

// CommonPrefix returns the longest common prefix of texts that does not split a UTF-8 character. For a sorted
// list, it is enough to pass the first and last elements.
func CommonPrefix(texts ...string) string {
	if len(texts) == 0 {
		return ""
	}
	common := texts[0]
	for _, text := range texts[1:] {
		for !strings.HasPrefix(text, common) {
			_, size := utf8.DecodeLastRuneInString(common)
			common = common[:len(common)-size]
		}
	}
	return common
}

// CompleteClusters completes the first argument as the name of a local cluster.
func CompleteClusters(cmd *cobra.Command, args []string, word string) ([]string, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}

	all, err := localcluster.List(cmd.Context())
	if err != nil {
		return nil, cobra.ShellCompDirectiveError
	}

	var names []string
	for _, s := range all {
		if strings.HasPrefix(s.Name, word) {
			names = append(names, s.Name)
		}
	}
	return names, cobra.ShellCompDirectiveNoFileComp
}

// Suggest completes the last word through cobra's completion command, which bash, zsh and fish use too. The
// command's own flags come before global ones. It also reports whether the word may be a file name.
func (c *Completer) Suggest(ctx context.Context, words []string) (list []shell.Suggestion, file bool) {
	var out bytes.Buffer
	silent := c.app.Nested(Streams{In: bytes.NewReader(nil), Out: &out, Err: &bytes.Buffer{}})

	words = withLaterWords(words, completion.LaterWords(ctx))
	done, partial := words[:len(words)-1], words[len(words)-1]
	cmd, flagPrefix, err := NewCompleter(silent).parsePartial(done, partial)
	if spec.Of(cmd).Namesake == unixcompat.Find {
		for _, word := range unixcompat.FindKeywords(partial) {
			list = append(list, shell.Suggestion{Text: word})
		}
	}
	if len(list) > 0 || err != nil { // cobra would print err to os.Stderr, garbling the line being edited
		return list, false
	}

	// Cobra prints one suggestion per line, and then ":DIRECTIVE".
	silent.Run(ctx, append([]string{cobra.ShellCompRequestCmd}, words...))
	lines := strings.Split(strings.TrimRight(out.String(), "\n"), "\n")
	last, err := strconv.Atoi(strings.TrimPrefix(lines[len(lines)-1], ":"))
	directive := cobra.ShellCompDirective(last)
	if err != nil || directive&cobra.ShellCompDirectiveError != 0 {
		return nil, false
	}

	open := directive&cobra.ShellCompDirectiveNoSpace != 0
	for _, line := range lines[:len(lines)-1] {
		text, description, _ := strings.Cut(line, "\t")
		list = append(list, shell.Suggestion{Text: flagPrefix + text, Description: strings.ReplaceAll(description, "`", ""), Open: open})
	}
	if strings.HasPrefix(partial, "-") {
		sortFlags(cmd, list)
	}

	return list, directive&cobra.ShellCompDirectiveNoFileComp == 0
}

// sortFlags orders flag suggestions by how likely they are to be wanted: those in cmd's usage line and examples,
// its other flags, the global flags, and --help. Within a group, flags that have a shorthand come first.
func sortFlags(cmd *cobra.Command, list []shell.Suggestion) {
	common := spec.CommonFlags(cmd)
	lookup := token.FlagsOf(cmd)
	global := token.LookupIn(cmd.Root().PersistentFlags())

	ranks := make(map[string]int, len(list))
	for _, s := range list {
		f, rank := lookup(s.Text), len(common)
		switch {
		case f == nil || f.Name == "help":
			rank = math.MaxInt
		case slices.Contains(common, f):
			rank = slices.Index(common, f)
		default:
			if global(s.Text) != nil {
				rank += 2
			}
			if f.Shorthand == "" {
				rank++
			}
		}
		ranks[s.Text] = rank
	}

	slices.SortStableFunc(list, func(x, y shell.Suggestion) int { return ranks[x.Text] - ranks[y.Text] })
}

// parsePartial returns the command of a partially typed line, and an error if the command rejects one of its
// flags. If the last word has the form --NAME=VALUE, flagPrefix is "--NAME=".
func (c *Completer) parsePartial(done []string, partial string) (cmd *cobra.Command, flagPrefix string, err error) {
	if !strings.HasPrefix(partial, "-") && !slices.ContainsFunc(done, func(word string) bool { return strings.HasPrefix(word, "-") }) {
		return new(cobra.Command), "", nil // no flags to check, so avoid building another command tree
	}

	scratch := c.app.Clone()
	scratch.Line.Words = slices.Concat([]string{cobra.ShellCompRequestCmd}, done, []string{partial})
	root := scratch.Shell.newRoot(scratch)
	read := guess.ExpandShortForm(scratch.parseLine(root, done), partial)
	cmd, rest, _ := root.Find(read.ForCompletion()) // cannot fail, because the root command accepts any arguments

	if flag, _, ok := strings.Cut(partial, "="); ok {
		rest = append(rest, flag) // omit the incomplete value
	}
	if t := read.PartialValue(partial); t.HasValue {
		flagPrefix = t.Name + "="
	}

	err = cmd.ParseFlags(rest)
	if _, valueFollows := errors.AsType[*pflag.ValueRequiredError](err); valueFollows {
		err = nil
	}
	return cmd, flagPrefix, err
}

// Contexts completes the names of stored contexts.
func (c *Completer) Contexts(_ *cobra.Command, _ []string, word string) ([]string, cobra.ShellCompDirective) {
	names, all, err := c.app.Shell.Dirs().Contexts()
	if err != nil {
		return nil, cobra.ShellCompDirectiveError
	}
	var found []string
	for _, name := range names {
		if strings.HasPrefix(name, word) {
			found = append(found, name+"\t"+strings.Join(all[name].Servers, ",")+all[name].Chroot)
		}
	}
	return found, cobra.ShellCompDirectiveNoFileComp
}

// Ensembles completes the names of stored contexts and local clusters.
func (c *Completer) Ensembles(cmd *cobra.Command, args []string, word string) ([]string, cobra.ShellCompDirective) {
	contexts, directive := c.Contexts(cmd, args, word)
	clusters, _ := CompleteClusters(cmd, args, word)
	return append(contexts, clusters...), directive
}
