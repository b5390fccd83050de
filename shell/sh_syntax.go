package shell

import (
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
)

const useSystemShell hints.Hint = "this shell has no {feature}; start the line with ! to run it in the system shell, and write zooctl before each zooctl command, as in: {example}"

var (
	shKeywords = []string{"if", "then", "elif", "else", "fi", "for", "while", "until", "do", "done", "case", "esac"}
	// shConstruct matches the first word of a command group, a subshell, a test or an assignment.
	shConstruct = lazyregexp.New(`^(\{$|\(|\[\[?$|\w+=)`)
	quotedText  = lazyregexp.New(`(?s)\$'(\\.|[^'\\])*'|'[^']*'|"(\\.|[^"\\])*"|\\.`)
)

// checkShSyntax rejects a line that was written for sh, because the parts that this shell understands would
// change the wrong znodes. For example, "rm -r $(ls /a | grep x)" would delete /a. Text for the system shell
// is not checked.
func (s *Shell) checkShSyntax(line string) *SyntaxError {
	if s.FindCommand == nil { // any word may be a command
		return nil
	}
	tokens, _ := statementTokens(line) // the parser reports the error
	compound := slices.ContainsFunc(tokens, func(t token) bool { return t.operator && t.text != "\n" })
	first, forSystem := true, false
	closer, openedAt := "", 0
	for i, t := range tokens {
		raw := line[t.from:t.to]
		switch {
		case t.operator && systemPrefixByOperator[t.text] != "":
			forSystem = t.text != "|" || !s.isOwnReader(firstWords(tokens[i+1:]))
		case t.operator && t.text != "<":
			first, forSystem = true, false
			if t.text == "\n" {
				closer = ""
			}
			continue
		case closer != "":
			if strings.Contains(quotedText().ReplaceAllString(raw, ""), closer) {
				return &SyntaxError{Column: openedAt + 1, Reason: useSystemShell.With("command substitution", "!zooctl stat $(zooctl find /app --name 'old*')")}
			}
		case !forSystem && strings.ContainsAny(raw, "(`"):
			closer, openedAt = openSubstitution(quotedText().ReplaceAllString(raw, "_")), t.from
		}
		if first && raw[0] == '!' {
			break
		}
		// A construct fails as an unknown command, so it endangers only the commands that follow it.
		misleads := first && compound && shConstruct().MatchString(raw) &&
			slices.ContainsFunc(tokens[i:len(tokens)-1], func(t token) bool { return t.operator })
		splitGroup := i > 0 && tokens[i-1].operator && tokens[i-1].text == "|" && isSplitGroup(line, tokens, i)
		if splitGroup || (first && (misleads || slices.Contains(shKeywords, raw)) && !s.startsCommand(raw)) {
			return &SyntaxError{Column: t.from + 1, Reason: useSystemShell.With("loops, conditionals, groups or variables", "!for n in a b; do zooctl get /app/$n; done")}
		}
		first = false
	}
	return nil
}

// isSplitGroup reports whether tokens[at], which follows a "|", opens a group that the text for the system shell
// does not close. The rest of the group would run as this shell's commands.
func isSplitGroup(line string, tokens []token, at int) bool {
	text, _, _ := systemCommandAt(line, tokens, at-1) // the parser reports the error
	return (strings.HasPrefix(text, "(") && !strings.Contains(text, ")")) ||
		(strings.HasPrefix(text, "{ ") && !strings.Contains(text, "}"))
}

// isOwnReader reports whether this shell runs the words after a "|" itself.
func (s *Shell) isOwnReader(words []string) bool {
	return len(words) > 0 && s.ReadsInput != nil && s.ReadsInput(words)
}

// openSubstitution returns the character that would close a substitution that is still open at the end of the
// unquoted word, or "" if there is none.
func openSubstitution(word string) string {
	switch {
	case strings.Count(word, "`")%2 == 1:
		return "`"
	case (strings.Contains(word, "$(") || strings.HasPrefix(word, "<(")) && strings.Count(word, "(") > strings.Count(word, ")"):
		return ")"
	}
	return ""
}
