package shell

import (
	"context"
	"io"
	"os"
	"strings"
)

// splitAtOwnCommand finds the first of this shell's own commands in c's pipeline, such as set in "get /a |
// sort | set /a -". It returns the system shell stages before that command, and the text from that command
// on. rest is "" if there is no such command.
func (s *Shell) splitAtOwnCommand(c command) (stages []string, rest string) {
	if s.ReadsInput == nil {
		return nil, ""
	}

	l := lexer{line: c.systemCommand, dialect: native}
	tokens := l.tokens()
	start := 0
	piped := len(c.words) > 0 // the token follows a |
	compound := false
	for i, t := range tokens {
		if piped && s.ReadsInput(firstWords(tokens[i:])) {
			if compound { // keep it as one stage, because a | may be inside a loop or parentheses
				stages = []string{c.systemCommand[:start-1]}
			}
			return stages, c.systemCommand[t.from:]
		}

		piped = t.operator && t.text == "|"
		if piped {
			stages = append(stages, c.systemCommand[start:t.from])
			start = t.to
		}
		unquoted := t.text == c.systemCommand[t.from:t.to]
		compound = compound || (unquoted && strings.ContainsAny(t.text, ";(`\n"))
	}
	return nil, ""
}

// firstWords returns the words before the first operator.
func firstWords(tokens []token) []string {
	var words []string
	for _, t := range tokens {
		if t.operator {
			break
		}
		words = append(words, t.text)
	}
	return words
}

// pipeIntoOwnCommand runs a pipeline that feeds one of this shell's own commands. The output is buffered in a
// temporary file, and that command starts only after all earlier stages have succeeded, so that it never
// stores the output of a failed program.
func (s *Shell) pipeIntoOwnCommand(ctx context.Context, c command, in io.Reader, stages []string, rest string) int {
	readers, status := s.parseAndCheck(rest)
	if status != 0 {
		return status
	}

	dir, err := os.MkdirTemp("", "zooctl-pipe-")
	if err != nil {
		return s.fail(err)
	}
	defer func() { _ = os.RemoveAll(dir) }() // if removal fails, the directory is still private to this user
	output, err := os.CreateTemp(dir, "output")
	if err != nil {
		return s.fail(err)
	}
	defer output.Close()

	if status := s.redirectToFile(ctx, c, in, stages, output); status != 0 {
		return status
	}

	if _, err := output.Seek(0, io.SeekStart); err != nil {
		return s.fail(err)
	}
	readers[0].input = output
	return s.runAll(ctx, rest, readers)
}

// redirectToFile pipes c through stages into output. It returns the exit code of a failed stage, or 0.
func (s *Shell) redirectToFile(ctx context.Context, c command, in io.Reader, stages []string, output *os.File) int {
	if len(stages) == 0 {
		return s.Redirect(ctx, c.words, in, output)
	}
	return s.runStages(ctx, c, in, stages, output)
}
