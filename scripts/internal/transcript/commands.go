package transcript

import (
	"fmt"
	"strings"

	"github.com/zooctl/zooctl/internal/text/shellquote"
)

// Commands converts the terminal transcripts in a Markdown page, including their setup scripts and file
// blocks, into commands for a non-interactive bash. Input typed at a command's own prompt is piped to its
// stdin.
func Commands(page string) ([]string, error) {
	blocks, err := parse(page)
	var all []string
	for _, b := range blocks {
		if b.setup != "" {
			all = append(all, stubFunction+b.setup)
		}
		switch {
		case b.notRun:
		case b.file != "":
			all = append(all, fmt.Sprintf("echo %s >%s; chmod +x %[2]s", shellquote.Quote(strings.Join(b.lines, "\n")), b.file))
		default:
			all = append(all, b.commands()...)
		}
	}
	return all, err
}

// stubFunction defines the shell function "stub FILE [LINE]", with which setup scripts create fake programs.
const stubFunction = `stub() { printf '#!/bin/sh\n%s\n' "${2-}" > "$1"; chmod +x "$1"; }; `

func (b *block) commands() []string {
	var lines, stdin []string
	for _, line := range b.lines {
		switch typed, last := inputLineRE.FindStringSubmatch(line), len(lines)-1; {
		case typed == nil:
		case typed[1] == bashPrompt:
			lines, stdin = append(lines, typed[2]), append(stdin, "")
		case last < 0: // ignore input for a command that was started in an earlier block
		case typed[1] == "> ":
			lines[last] += "\n" + typed[2]
		default:
			stdin[last] += typed[2] + "\n"
		}
	}

	for i, text := range stdin {
		if text != "" {
			lines[i] = "printf %s " + shellquote.Quote(text) + " | " + lines[i]
		}
	}
	return lines
}
