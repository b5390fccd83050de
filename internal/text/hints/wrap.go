package hints

import "strings"

// Wrap breaks a message after spaces so that it fits a window, unless columns is 0. It never breaks a suggested
// command or other quoted text. The terminal wraps those if necessary, so they can be copied as one line. width
// returns the number of columns that a text occupies.
func Wrap(message string, columns int, width func(string) int) string {
	if columns <= 0 {
		return message
	}

	var b strings.Builder
	for at, used := 0, 0; at < len(message); {
		word := message[at:endOfWord(message, at)]
		n := width(word)
		if used+n > columns && n <= columns { // a longer word is split by the terminal wherever it starts
			b.WriteByte('\n')
			used = 0
		}
		b.WriteString(word)
		at, used = at+len(word), (used+n-1)%columns+1
	}
	return b.String()
}

// endOfWord returns the offset after the unbreakable text that begins at start, including the space that follows it.
func endOfWord(text string, start int) int {
	before, rest := text[:start], text[start:]

	// Recognize the correction in the message of a shell.SyntaxError.
	correctsSyntax := strings.HasSuffix(before, ": type ") && strings.Contains(before, "column ")
	if correctsSyntax || (strings.HasSuffix(before, ": ") && strings.HasPrefix(rest, commandPrefix)) {
		return len(text) // a command without quotes extends to the end of the message
	}

	end := len(text) - len(strings.TrimPrefix(rest, "("))
	if strings.HasPrefix(text[end:], "'") {
		end = endOfCommand(text, end)
	} else if quoted, ok := strings.CutPrefix(text[end:], `"`); ok {
		end += 1 + strings.IndexByte(quoted, '"')
	}
	_, after, _ := strings.Cut(text[end:], " ")
	return len(text) - len(after)
}
