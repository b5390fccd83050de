package shell

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/zooctl/zooctl/internal/text/shellquote"
)

// SyntaxError is an error in a line.
type SyntaxError struct {
	Column int // 1-based position of the error, or 0 if it concerns the whole line
	Reason string

	fix          string // a suggested correction, or ""
	terminator   string // if set, the input is only incomplete, and a later line containing this text can complete it
	openBrackets int    // the nesting depth at the end of an unfinished JSON value
}

func (e *SyntaxError) Error() string {
	text := e.Reason
	if e.Column > 0 {
		text = fmt.Sprintf("column %d: %s", e.Column, text)
	}
	if e.fix != "" && len(e.fix) <= maxFixLength {
		text += ": type " + e.fix
	}
	return text
}

// maxFixLength is the maximum length in bytes of a correction shown in an error.
const maxFixLength = 400

// Split splits a line into words like a POSIX shell, but without expansions: blanks end a word, '…' is
// literal, "…" and a backslash quote the next character (between double quotes only " \ $ `), $'…' supports
// the escapes of C, and # at the start of a word begins a comment.
func Split(line string) ([]string, error) {
	var words []string
	l := lexer{line: line}
	for _, t := range l.tokens() {
		if t.err != nil {
			return nil, t.err
		}
		words = append(words, t.text)
	}
	return words, nil
}

// Begun splits a partially typed POSIX shell line for completion. The last element of words is the word being
// typed, which is empty if line ends with a space. raw is that word with its original quotes and backslashes.
func Begun(line string) (words []string, raw string) {
	l := lexer{line: line}
	return typedWords(line, l.tokens())
}

func typedWords(line string, tokens []token) (words []string, raw string) {
	for _, t := range tokens {
		words = append(words, t.text)
	}
	if n := len(tokens); n > 0 && tokens[n-1].to == len(line) {
		return words, line[tokens[n-1].from:]
	}
	return append(words, ""), ""
}

// Quote is the inverse of [Split]: it returns a line that splits into words. A [Shell] parses that line into
// the same words.
func Quote(words []string) string {
	quoted := make([]string, len(words))
	for i, w := range words {
		quoted[i] = quote(w)
	}
	return strings.Join(quoted, " ")
}

// quote returns w unchanged if the shell reads it as a single literal word, and in single quotes otherwise.
func quote(w string) string {
	if w != "" && !strings.ContainsAny(w, " \t\n\r'\"\\") && w[0] != '#' && w[0] != '!' && w != "$?" && !strings.HasPrefix(w, "<<") && !strings.HasSuffix(w, ";") && !operators[w] && redirection(w) == "" && !streamRedirectPattern().MatchString(w) && openSubstitution(w) == "" {
		return w
	}
	return singleQuoted(w)
}

// needsQuotes reports whether name, or a prefix of it that Tab may have inserted, must be quoted at the start
// of a path.
func needsQuotes(name string) bool {
	return quote(name) != name || isOpenJSON(name) || strings.IndexByte("<>|&;", name[0]) >= 0 || strings.HasPrefix(name, "$?") || strings.Index(name, ">") == 1
}

func singleQuoted(w string) string {
	return shellquote.Quote(w)
}

// Complete extends the partially typed bash word raw to word, escaped so that bash expands nothing. If raw
// has an open quote, it stays open and quote is the closing character. ok is false if word does not start
// with the unquoted value of raw.
func Complete(raw, word string) (text, quote string, ok bool) { return posix.complete(raw, word) }

// complete implements [Complete] with the quoting rules of dialect d.
func (d dialect) complete(raw, word string) (text, quote string, ok bool) {
	w := wordReader{lexer: &lexer{line: raw, dialect: d}, ambiguousAt: -1}
	w.read()
	if w.endsInBackslash {
		raw = strings.TrimSuffix(raw, `\`)
	}

	begun := w.text.String()
	if d == native && w.at > 0 {
		begun, _ = w.interpret(begun)
	}

	rest, ok := strings.CutPrefix(word, begun)
	switch {
	case w.quote == "'":
		rest = shellquote.Escape(rest)
	case w.quote == `"`:
		rest = escape(rest, "\"\\$`")
		if d == posix { // bash performs history expansion even inside double quotes
			rest = strings.ReplaceAll(rest, "!", `"'!'"`)
		}
	case w.quote == "$'":
		rest = escape(rest, `\'`)
	case d == native:
		rest = escape(rest, ` '"\`)
		if name, ends := strings.CutSuffix(rest, ";"); ends {
			rest = name + `\;`
		}
	default:
		rest = escape(rest, ` '"\`+shellSpecial)
	}
	return raw + rest, strings.TrimPrefix(w.quote, "$"), ok
}

// completeTyped returns word quoted for this shell, continuing the partially typed text raw. ok is false if
// word does not start with raw.
func completeTyped(raw, word string) (text string, ok bool) {
	text, closing, ok := continueTyped(raw, word)
	if !strings.ContainsAny(raw, `'"\`) && word != "" && needsQuotes(word) {
		return singleQuoted(word), ok
	}
	return text + closing, ok
}

// continueTyped is like completeTyped for a word that may continue, so it returns the closing quote
// separately. It prefers backslash escapes, which any text may follow, and falls back to quotes if the lexer
// would misread them.
func continueTyped(raw, word string) (text, closing string, ok bool) {
	if strings.ContainsAny(raw, `'"\`) {
		// If the completion fails, retry without "./", which cannot be inserted before text that is already typed.
		if text, closing, ok = native.complete(raw, word); !ok {
			word = strings.TrimPrefix(word, "./")
			text, closing, ok = native.complete(raw, word)
		}
		return text, closing, ok && parsesAs(text+closing, word)
	}

	ok = strings.HasPrefix(word, raw) || strings.HasPrefix(word, "./"+raw)
	if isLiteral(word) {
		return word, "", ok
	}

	text, _, _ = native.complete("", word)
	if parsesAs(text, word) && parsesAs(text+"/x", word+"/x") {
		return text, "", ok
	}
	return strings.TrimSuffix(singleQuoted(word), "'"), "'", ok
}

// isLiteral reports whether word consists of characters that never need quoting. It lets the completion menu
// avoid parsing hundreds of suggestions after each key.
func isLiteral(word string) bool {
	return word != "" && !strings.ContainsFunc(word, func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("/-_.:", r)
	})
}

// requoteForSlash returns the raw last word of line, and an equivalent form to which a slash can be appended. The
// two differ if the word has unnecessary quotes.
func requoteForSlash(line string) (raw, form string) {
	words, raw := splitPartial(line)
	if raw == "" || parsesAs(raw+"/", words[len(words)-1]+"/") {
		return raw, raw
	}
	form, _ = completeTyped("", words[len(words)-1])
	return raw, form
}

// parsesAs reports whether text parses as exactly word, both as a command name and as an argument.
func parsesAs(text, word string) bool {
	commands, err := parse(text + " " + text)
	return err == nil && len(commands) == 1 && slices.Equal(commands[0].words, []string{word, word}) && commands[0].statusWordIndexes == nil
}

// escape puts a backslash before each byte of word that is in special.
func escape(word, special string) string {
	var b strings.Builder
	for i := range len(word) {
		if strings.IndexByte(special, word[i]) >= 0 {
			b.WriteByte('\\')
		}
		b.WriteByte(word[i])
	}
	return b.String()
}
