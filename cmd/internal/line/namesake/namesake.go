// Package namesake translates the flags that people type for grep, find, ls and other Unix tools into those of
// zooctl's command of the same name. A flag that has no counterpart is refused with the way to do it here.
package namesake

import (
	"strings"

	"github.com/zooctl/zooctl/internal/advice"
)

// Flags describes the flags of a command. A name has its dashes: "-v", "--depth".
type Flags func(name string) (known, takesValue bool)

// Refusal is a flag of the original that zooctl lacks, or reads differently.
type Refusal struct{ Reason, Hint string }

func (r *Refusal) Error() string { return r.Reason }

// tool has the flags of an original. Keys are flags with their dashes, separated by blanks.
type tool struct {
	ours   map[string]string // our flag; "" if it names what happens anyway; with a final "=" it takes a value
	hints  map[string]advice.Hint
	others string      // the remaining letters of the original
	hint   advice.Hint // for those

	finish func([]word) ([]word, error) // may be nil
}

// word is an argument, or a flag with its value.
type word struct {
	flag, value string
	hasValue    bool
}

// Has reports whether a command has a namesake.
func Has(command string) bool { return command == "find" || tools()[command] != nil }

// Translate rewrites the words after the name of a command. It keeps those that it does not know.
func Translate(command string, flags Flags, typed []string) ([]string, error) {
	if command == "find" {
		return translateFind(flags, typed)
	}
	t := tools()[command]
	words, err := t.split(flags, typed)
	if err == nil && t.finish != nil {
		words, err = t.finish(words)
	}
	return join(words), err
}

func lookUp[Text ~string](table map[string]Text, flag string) (Text, bool) {
	for names, text := range table {
		if strings.Contains(" "+names+" ", " "+flag+" ") {
			return text, true
		}
	}
	return "", false
}

// split takes bundles of letters apart, and translates each flag.
func (t *tool) split(flags Flags, typed []string) (words []word, err error) {
	for len(typed) > 0 && err == nil {
		text := typed[0]
		typed = typed[1:]
		switch {
		case text == "--":
			words = append(words, word{flag: text})
			for _, arg := range typed {
				words = append(words, word{value: arg})
			}
			return words, nil
		case len(text) < 2 || text[0] != '-':
			words = append(words, word{value: text})
		case text == "-h" && len(typed) == 0: // help
			words = append(words, word{flag: text})
		default:
			var some []word
			some, typed, err = t.splitFlags(flags, text, typed)
			words = append(words, some...)
		}
	}
	return words, err
}

// splitFlags translates a long flag or a bundle of letters. The last may take its value from the next words.
func (t *tool) splitFlags(flags Flags, text string, next []string) (words []word, rest []string, err error) {
	long := strings.HasPrefix(text, "--")
	for tail := text[1:]; tail != ""; {
		w := word{flag: "-" + tail[:1]}
		tail = tail[1:]
		if long {
			w.flag, w.value, w.hasValue = strings.Cut(text, "=")
			tail = ""
		} else if value, ok := strings.CutPrefix(tail, "="); ok && value != "" {
			w.value, w.hasValue, tail = value, true, ""
		}
		known, takesValue := flags(w.flag)
		if ours, ok := lookUp(t.ours, w.flag); ok && (!known || w.flag == "-h") {
			w.flag, takesValue = strings.CutSuffix(ours, "=")
		} else if !known {
			return []word{{flag: text}}, next, t.refuse(w.flag)
		}
		switch {
		case !takesValue || w.hasValue:
		case tail != "":
			w.value, w.hasValue, tail = tail, true, ""
		case len(next) > 0:
			w.value, w.hasValue, next = next[0], true, next[1:]
		}
		if w.flag != "" {
			words = append(words, w)
		}
	}
	return words, next, nil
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

func join(words []word) []string {
	all := make([]string, 0, len(words))
	for _, w := range words {
		switch {
		case w.flag == "":
			all = append(all, w.value)
		case !w.hasValue:
			all = append(all, w.flag)
		case w.value == "" && len(w.flag) == 2: // "-x=" would be the value "="
			all = append(all, w.flag, "")
		default:
			all = append(all, w.flag+"="+w.value)
		}
	}
	return all
}
