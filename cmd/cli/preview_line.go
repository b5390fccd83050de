package cli

import (
	"context"
	"io"
	"iter"
	"os"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/zkcompat"
)

// preview takes the words of a line apart as [App.Run] will.
func (a App) preview(words []string) (token.Line, zkcompat.Rewritten) {
	words = a.withoutProgramName(words)
	root := a.Command(words).Root()
	ours, _ := zkcompat.Rewrite(root, words) // the run reports a refusal
	return token.Read(root, ours.Words), ours
}

// withoutProgramName lets a shell take a line that was copied from a script or the manual.
func (a *App) withoutProgramName(words []string) []string {
	if a.Shell.InShell && len(words) > 1 && words[0] == "zooctl" {
		return words[1:]
	}
	return words
}

// argumentsOf yields the arguments of a line with their kinds, but not the program that it runs.
func argumentsOf(l token.Line) iter.Seq2[string, spec.Kind] {
	return func(yield func(string, spec.Kind) bool) {
		declared, n := spec.Of(l.Command), 0
		for _, t := range l.Tokens {
			if t.Kind == token.Dash && declared.Traits&spec.Program != 0 {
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

// IsMissingPath reports whether a word of a typed line stands in the place of a path, and is not known to name a
// znode or a file.
func IsMissingPath(ctx context.Context, a *App, words []string, word string) bool {
	const maxBefore = 8 // words before an inner command, as in: repeat 3 1s rm /a
	for start := range min(len(words), maxBefore) {
		l, _ := a.preview(words[start:])
		for arg, kind := range argumentsOf(l) {
			if arg == word && kind != spec.Word {
				return !a.exists(ctx, l, word, kind)
			}
		}
		if l.Command.HasParent() && !spec.Has(l.Command, spec.ShellOnly) {
			break
		}
	}
	return false
}

// exists reports whether an argument names something, on the ensemble of its line.
func (a *App) exists(ctx context.Context, l token.Line, arg string, kind spec.Kind) bool {
	if file, marked := strings.CutPrefix(arg, "@"); !kind.IsZnode() && (marked || kind != spec.Location) {
		if _, err := os.Lstat(a.LocalPath(file)); err == nil || kind == spec.File {
			return err == nil
		}
	}
	global := token.In(l.Command.Root().PersistentFlags())
	flags := slices.DeleteFunc(slices.Clone(l.Tokens), func(t token.Token) bool { return t.Kind != token.Flag || global(t.Name) == nil })
	ctx, cancel := context.WithTimeout(ctx, completionTimeout)
	defer cancel()
	silent := a.Nested(Streams{In: NoInput, Out: io.Discard, Err: io.Discard})
	return silent.Run(ctx, slices.Concat([]string{"exists"}, token.Join(flags), []string{"--", arg})) == 0
}
