package repl

import (
	"context"
	"fmt"
	"io"
	"iter"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/guess"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/zkcompat"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
)

// tokenize parses words as [cli.App.Run] would, without running the command.
func tokenize(a *cli.App, words []string) (token.Line, zkcompat.Rewritten) {
	words = a.Shell.WithoutProgramName(words)
	root := a.Command(words).Root()
	rewritten, _ := zkcompat.Rewrite(root, words) // Run reports the error
	return guess.Read(root, rewritten.Words), rewritten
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

// pathCheckTimeout limits how long the check of a typed path waits for the servers.
const pathCheckTimeout = 2 * time.Second

// isMissingPath reports whether word is a path argument of the command line words and no such znode or file
// can be found.
func isMissingPath(ctx context.Context, a *cli.App, words []string, word string) bool {
	ctx, cancel := context.WithTimeout(ctx, pathCheckTimeout)
	defer cancel()
	l, kind, found := findPathArgument(a, words, word)
	return found && runExists(ctx, a, l, word, kind, io.Discard) != 0
}

// deletesMissingPath is like [isMissingPath] for a script. It considers only commands that delete znodes, because
// other commands may use such a path on purpose. If the path cannot be checked, it prints the reason and returns a
// [cli.Reported] error.
func deletesMissingPath(ctx context.Context, a *cli.App, words []string, word string) (bool, error) {
	l, kind, found := findPathArgument(a, words, word)
	if !found || !deletesZnodes(l) {
		return false, nil
	}
	var messages strings.Builder
	status := runExists(ctx, a, l, word, kind, &messages)
	if status == 0 || status == exit.No || status == exit.NotFound {
		return status != 0, nil
	}
	fmt.Fprint(a.IO.Messages(), messages.String())
	return false, cli.Reported(status)
}

// findPathArgument returns the command in words that takes word as a path, and the kind of that argument.
func findPathArgument(a *cli.App, words []string, word string) (token.Line, spec.Kind, bool) {
	const maxBefore = 8 // how far to look for a wrapped command, as in "repeat 3 1s rm /a"
	for start := range min(len(words), maxBefore) {
		l, _ := tokenize(a, words[start:])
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
func runExists(ctx context.Context, a *cli.App, l token.Line, arg string, kind spec.Kind, stderr io.Writer) int {
	if file, marked := strings.CutPrefix(arg, "@"); !kind.IsZnode() && (marked || kind != spec.Location) {
		if _, err := os.Lstat(a.Shell.LocalPath(file)); err == nil {
			return 0
		}
		if kind == spec.File {
			return exit.No
		}
	}

	global := token.LookupIn(l.Command.Root().PersistentFlags())
	flags := slices.DeleteFunc(slices.Clone(l.Tokens), func(t token.Token) bool { return t.Kind != token.Flag || global(t.Name) == nil })
	probe := a.Nested(cli.Streams{In: cli.NoInput, Out: io.Discard, Err: stderr})
	return probe.Run(ctx, slices.Concat([]string{"exists"}, token.Join(flags), []string{"--", arg}))
}
