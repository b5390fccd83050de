// Package shellquote writes text as one word of a POSIX shell.
package shellquote

import "strings"

const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.,:/@%+="

// Word quotes text, unless it needs no quotes as an argument. zsh takes =ls for the path of ls.
func Word(text string) string {
	if text != "" && (text[0] != '=' || text == "=") && strings.Trim(text, plain) == "" {
		return text
	}
	return Quote(text)
}

// Quote puts text in single quotes.
func Quote(text string) string { return "'" + Escape(text) + "'" }

// Escape returns text for use between single quotes.
func Escape(text string) string { return strings.ReplaceAll(text, "'", `'\''`) }

// InHint returns text as one word of a command that a message shows between single quotes.
func InHint(text string) string {
	if word := Word(text); word == text || strings.ContainsAny(text, "\"$`\\!") {
		return word
	}
	return `"` + text + `"`
}
