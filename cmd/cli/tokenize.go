package cli

import (
	"context"
	"io"
	"iter"
	"os"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/guess"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/zkcompat"
)

// tokenize parses words as [App.Run] would, without running the command.
func (a App) tokenize(words []string) (token.Line, zkcompat.Rewritten) {
	words = a.withoutProgramName(words)
	root := a.Command(words).Root()
	rewritten, _ := zkcompat.Rewrite(root, words) // Run reports the error
	return guess.Read(root, rewritten.Words), rewritten
}

// withoutProgramName strips a leading "zooctl" in a shell, so that commands can be pasted from a script or
// the manual.
func (a *App) withoutProgramName(words []string) []string {
	if a.Shell.InShell && len(words) > 1 && words[0] == "zooctl" {
		return words[1:]
	}
	return words
}

// argumentsOf yields the positional arguments of l with their kinds, excluding a child command after "--".
func argumentsOf(l token.Line) iter.Seq2[string, spec.Kind] {
	return func(yield func(string, spec.Kind) bool) {
		declared, n := spec.Of(l.Command), 0
		for _, t := range l.Tokens {
			if t.Kind == token.DoubleDash && declared.Traits&spec.Program != 0 {
				return
			}
			if t.Kind == token.Argument {
				if !yield(t.Value, declared.KindAt(n)) {
					return
				}
				n++
			}
		}
	}
}

// IsMissingPath reports whether word is a path argument of the command line words and no such znode or file
// can be found. In a script, it considers only commands that delete znodes, because other commands may use such a
// path on purpose.
func IsMissingPath(ctx context.Context, a *App, words []string, word string) bool {
	const maxBefore = 8 // how far to look for a wrapped command, as in "repeat 3 1s rm /a"
	for start := range min(len(words), maxBefore) {
		l, _ := a.tokenize(words[start:])
		for arg, kind := range argumentsOf(l) {
			if arg == word && kind != spec.Word {
				return (a.atPrompt() || deletesZnodes(l)) && !a.exists(ctx, l, word, kind)
			}
		}
		if l.Command.HasParent() && !spec.Has(l.Command, spec.ShellOnly) {
			break
		}
	}
	return false
}

func deletesZnodes(l token.Line) bool {
	return spec.Has(l.Command, spec.Deletes) || slices.ContainsFunc(l.Tokens, func(t token.Token) bool { return t.Is("delete") })
}

// exists reports whether arg is an existing file, or a znode on the ensemble that l selects.
func (a *App) exists(ctx context.Context, l token.Line, arg string, kind spec.Kind) bool {
	if file, marked := strings.CutPrefix(arg, "@"); !kind.IsZnode() && (marked || kind != spec.Location) {
		if _, err := os.Lstat(a.LocalPath(file)); err == nil || kind == spec.File {
			return err == nil
		}
	}
	global := token.LookupIn(l.Command.Root().PersistentFlags())
	flags := slices.DeleteFunc(slices.Clone(l.Tokens), func(t token.Token) bool { return t.Kind != token.Flag || global(t.Name) == nil })
	if a.atPrompt() { // a script must not be rejected because a server is slow
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, completionTimeout)
		defer cancel()
	}
	silent := a.Nested(Streams{In: NoInput, Out: io.Discard, Err: io.Discard})
	return silent.Run(ctx, slices.Concat([]string{"exists"}, token.Join(flags), []string{"--", arg})) == 0
}
