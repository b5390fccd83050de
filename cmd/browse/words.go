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

// character returns what a key types, or "" for a key such as Enter or an arrow.
func character(key string) string {
	switch {
	case key == "space":
		return " "
	case utf8.RuneCountInString(key) == 1:
		return key
	}
	return ""
}

// continuesWord reports whether a key in the tree is a part of a word, given the characters just before it.
func continuesWord(before, key string) bool {
	isGuy := strings.EqualFold(before+key, "gu") // "guy" is the only word that spells a move, a command (undo) and its confirmation
	return strings.Trim(before, harmlessKeys) != "" || isGuy
}

// mayBeWords reports whether input at a prompt may be the rest of a stray word, such as "ache" after the c
// key, or a less, vim or k9s command typed out of habit.
func mayBeWords(line string) bool {
	first, _ := utf8.DecodeRuneInString(line)
	return line == "" || (!strings.ContainsFunc(line, unicode.IsDigit) && (unicode.IsLetter(first) || strings.ContainsRune(" ':/?&", first)))
}
