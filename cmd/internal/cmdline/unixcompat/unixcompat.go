// Package unixcompat translates the flags that people type for grep, find, ls and other Unix tools into those of
// zooctl's command of the same name. A flag that has no counterpart is refused with the way to do it here.
package unixcompat

import (
	"strings"

	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/internal/text/hints"
)

// Refusal is a flag of the original that zooctl lacks, or reads differently.
type Refusal struct{ Reason, Hint string }

func (r *Refusal) Error() string { return r.Reason }

// tool has the flags of an original. Keys are flags with their dashes, separated by blanks.
type tool struct {
	ours   map[string]string // our flag; "" if it names what happens anyway; with a final "=" it takes a value
	hints  map[string]hints.Hint
	others string     // the remaining letters of the original
	hint   hints.Hint // for those

	finish func([]token.Token) ([]token.Token, error) // may be nil
}

// Translate rewrites the words after the name of a command, by the flags of the tool with a name. It keeps those
// that it does not know.
func Translate(name string, flags token.Flags, typed []string) ([]string, error) {
	if name == Find {
		return translateFind(flags, typed)
	}
	t := tools()[name]
	tokens, err := t.translate(flags, typed)
	if err == nil && t.finish != nil {
		tokens, err = t.finish(tokens)
	}
	return token.Join(tokens), err
}

func lookUp[Text ~string](table map[string]Text, flag string) (Text, bool) {
	for names, text := range table {
		if strings.Contains(" "+names+" ", " "+flag+" ") {
			return text, true
		}
	}
	return "", false
}

// translate replaces each flag of the original by ours.
func (t *tool) translate(flags token.Flags, typed []string) (tokens []token.Token, err error) {
	ourName := func(name string) (string, bool) {
		ours, ok := lookUp(t.ours, name)
		return ours, ok && (flags(name) == nil || name == "-h")
	}
	all := token.Split(func(name string) *pflag.Flag {
		if ours, ok := ourName(name); ok {
			return token.StandIn(strings.HasSuffix(ours, "="))
		}
		return flags(name)
	}, typed)
	for i, w := range all {
		asksForHelp := w.Word == "-h" && i == len(all)-1
		if w.Kind == token.Unknown {
			if err := t.refuse(w.Name); err != nil {
				return nil, err
			}
		} else if ours, ok := ourName(w.Name); ok && !asksForHelp {
			if w.Name = strings.TrimSuffix(ours, "="); w.Name == "" {
				continue
			}
		}
		tokens = append(tokens, w)
	}
	return tokens, nil
}

// refuse returns nil for a flag that the original lacks, too: it is a typing mistake.
func (t *tool) refuse(flag string) error {
	hint, ok := lookUp(t.hints, flag)
	if !ok && len(flag) == 2 && strings.Contains(t.others, flag[1:]) {
		hint, ok = t.hint, true
	}
	if !ok {
		return nil
	}
	return &Refusal{"unknown flag " + flag, hint.With()}
}
