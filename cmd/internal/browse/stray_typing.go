package browse

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// Single letters are commands in the tree view, so a word typed there by mistake can both request a change
// and confirm it: "ready" ends with d (delete) and y (yes). This file distinguishes such stray words from
// commands.

// harmlessKeys only navigate or copy to the clipboard. A letter that follows them still counts as a
// deliberate command.
const harmlessKeys = "hjklgGnNyY"

// typedCharacter returns the character that key produces, or "" for a key such as Enter or an arrow.
func typedCharacter(key string) string {
	switch {
	case key == "space":
		return " "
	case utf8.RuneCountInString(key) == 1:
		return key
	}
	return ""
}

// continuesWord reports whether key looks like part of a word rather than a command, given the characters
// typed just before it.
func continuesWord(before, key string) bool {
	// The key g is harmless, but the word "guy" would go to the top (g), undo (u) and confirm (y).
	isGuy := strings.EqualFold(before+key, "gu")
	return strings.Trim(before, harmlessKeys) != "" || isGuy
}

// mayBeStrayTyping reports whether input at a prompt may be unintended. For example, typing "cache" opens the
// copy prompt (c) and enters "ache". The input may also be a less, vim or k9s command typed out of habit.
func mayBeStrayTyping(line string) bool {
	first, _ := utf8.DecodeRuneInString(line)
	return line == "" || (!strings.ContainsFunc(line, unicode.IsDigit) && (unicode.IsLetter(first) || strings.ContainsRune(" ':/?&", first)))
}
