package cli

import (
	"context"
	"fmt"
	"io"
	"iter"
	"os"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/guess"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/zkcompat"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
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
// can be found.
func IsMissingPath(ctx context.Context, a *App, words []string, word string) bool {
	ctx, cancel := context.WithTimeout(ctx, completionTimeout)
	defer cancel()
	l, kind, found := a.findPathArgument(words, word)
	return found && a.runExists(ctx, l, word, kind, io.Discard) != 0
}

// DeletesMissingPath is like [IsMissingPath] for a script. It considers only commands that delete znodes, because
// other commands may use such a path on purpose. If the path cannot be checked, it prints the reason and returns a
// [Reported] error.
func DeletesMissingPath(ctx context.Context, a *App, words []string, word string) (bool, error) {
	l, kind, found := a.findPathArgument(words, word)
	if !found || !deletesZnodes(l) {
		return false, nil
	}
	var messages strings.Builder
	status := a.runExists(ctx, l, word, kind, &messages)
	if status == 0 || status == exit.No || status == exit.NotFound {
		return status != 0, nil
	}
	fmt.Fprint(messageWriter{a.Err}, messages.String())
	return false, Reported(status)
}

// findPathArgument returns the command in words that takes word as a path, and the kind of that argument.
func (a *App) findPathArgument(words []string, word string) (token.Line, spec.Kind, bool) {
	const maxBefore = 8 // how far to look for a wrapped command, as in "repeat 3 1s rm /a"
	for start := range min(len(words), maxBefore) {
		l, _ := a.tokenize(words[start:])
		for arg, kind := range argumentsOf(l) {
			if arg == word && kind != spec.Word {
				return l, kind, true
			}
		}
		if l.Command.HasParent() && !spec.Has(l.Command, spec.ShellOnly) {
			break
		}
	}
	return token.Line{}, spec.Word, false
}

func deletesZnodes(l token.Line) bool {
	return spec.Has(l.Command, spec.Deletes) || slices.ContainsFunc(l.Tokens, func(t token.Token) bool { return t.Is("delete") })
}

// runExists checks whether arg is an existing file, or a znode on the ensemble that l selects. It returns the exit
// code of the exists command.
func (a *App) runExists(ctx context.Context, l token.Line, arg string, kind spec.Kind, stderr io.Writer) int {
	if file, marked := strings.CutPrefix(arg, "@"); !kind.IsZnode() && (marked || kind != spec.Location) {
		if _, err := os.Lstat(a.LocalPath(file)); err == nil {
			return 0
		}
		if kind == spec.File {
			return exit.No
		}
	}

	global := token.LookupIn(l.Command.Root().PersistentFlags())
	flags := slices.DeleteFunc(slices.Clone(l.Tokens), func(t token.Token) bool { return t.Kind != token.Flag || global(t.Name) == nil })
	probe := a.Nested(Streams{In: NoInput, Out: io.Discard, Err: stderr})
	return probe.Run(ctx, slices.Concat([]string{"exists"}, token.Join(flags), []string{"--", arg}))
}
