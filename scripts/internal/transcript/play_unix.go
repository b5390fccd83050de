//go:build unix

package transcript

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Difference is a mismatch between the output in a page and the actual output.
type Difference struct {
	Line         int // 1-based line number in the page
	Page, Screen []string
	indent       string
}

// stubFunction defines the shell function "stub FILE [LINE]", with which setup scripts create fake programs.
const stubFunction = `stub() { printf '#!/bin/sh\n%s\n' "${2-}" > "$1"; chmod +x "$1"; }; `

func (d Difference) String() string {
	return fmt.Sprintf("%d: the page has\n\t%s\nbut the screen has\n\t%s", d.Line, strings.Join(d.Page, "\n\t"), strings.Join(d.Screen, "\n\t"))
}

// Correct returns page with each mismatch replaced by the actual output.
func Correct(page string, differences []Difference) string {
	lines := strings.Split(page, "\n")
	for _, d := range slices.Backward(differences) {
		var shown []string
		for _, line := range d.Screen {
			shown = append(shown, strings.TrimRight(d.indent+line, " "))
		}
		lines = slices.Replace(lines, d.Line-1, d.Line-1+len(d.Page), shown...)
	}
	return strings.Join(lines, "\n")
}

// Count returns how many transcripts of a page run, and how many are marked as not run.
func Count(page string) (run, notRun int, err error) {
	blocks, err := parse(page)
	for _, b := range blocks {
		if b.notRun {
			notRun++
		} else if b.file == "" {
			run++
		}
	}
	return run, notRun, err
}

// Play runs the transcripts of a page in order. It continues after mismatched output, but returns an error if
// a command fails, hangs or ends at an unexpected prompt.
func (s *Sandbox) Play(page string) ([]Difference, error) {
	blocks, err := parse(page)
	if err != nil {
		return nil, err
	}

	var differences []Difference
	for _, b := range blocks {
		found, err := s.playBlock(b)
		if differences = append(differences, found...); err != nil {
			return differences, err
		}
	}
	return differences, nil
}

func (s *Sandbox) playBlock(b block) (differences []Difference, err error) {
	if b.setup != "" {
		if err := s.Run(stubFunction + b.setup); err != nil {
			return nil, fmt.Errorf("%d: setup: %w", b.line, err)
		}
	}

	if b.notRun {
		return nil, nil
	}
	if b.file != "" {
		return nil, os.WriteFile(filepath.Join(s.Home, b.file), []byte(strings.Join(b.lines, "\n")+"\n"), 0o700)
	}

	term := s.terminals[b.terminal]
	if term == nil {
		if term, err = s.openTerminal(); err != nil {
			return nil, err
		}
		s.terminals[b.terminal] = term
	}

	steps := b.steps()
	for i, st := range steps {
		if st.keys == "" && st.output == nil && st.prompt == term.lastPrompt {
			continue
		}

		shown, err := s.playStep(term, st, b)
		if !matches(st.output, shown.lines, b.varies) {
			differences = append(differences, Difference{st.line + 1, st.output, shown.lines, b.indent})
		}

		statusIsShown := i+1 < len(steps) && steps[i+1].keys == "echo $?\n"
		if err == nil && shown.exitCode != "" && shown.exitCode != "0" && !statusIsShown && st.keys != ctrlC {
			err = fmt.Errorf("the exit status is %s, and no 'echo $?' follows", shown.exitCode)
		}
		if err != nil {
			return differences, fmt.Errorf("%d: %s: %w", st.line, strings.TrimSpace(st.keys), err)
		}
	}
	return differences, nil
}

// playStep types the keys, and waits for a prompt, or for the output of a command that keeps running.
func (s *Sandbox) playStep(term *terminal, st step, b block) (screen, error) {
	if st.keys != "" {
		if err := term.send(st.keys); err != nil {
			return screen{}, err
		}
	}

	shown, err := term.await(func(now screen) bool {
		return now.prompt != "" || (st.prompt == "" && matches(st.output, s.replaceHomeDir(now.lines), b.varies))
	}, s.Patience)
	shown.lines = s.replaceHomeDir(shown.lines)

	if err == nil && !matches([]string{st.prompt}, s.replaceHomeDir([]string{shown.prompt}), b.varies) {
		err = fmt.Errorf("the prompt is %q, not %q", shown.prompt, st.prompt)
	}
	return shown, err
}

func (s *Sandbox) replaceHomeDir(lines []string) []string {
	shown := make([]string, len(lines))
	for i, line := range lines {
		shown[i] = strings.ReplaceAll(line, s.Home, shownHome)
	}
	return shown
}
