package transcript

import (
	"fmt"
	"regexp"
	"strings"
)

// block is a fenced code block with a terminal transcript. The fields from setup on come from the HTML
// comments before the block, which the package documentation describes.
type block struct {
	line         int // 0-based index of the block's first line in the Markdown page
	indent       string
	lines        []string
	setup        string
	file         string
	terminal     string
	varies       []*regexp.Regexp
	notRun       bool
	keepsRunning bool
}

// step is one input and the output expected before the next input.
type step struct {
	line   int    // 0-based index of the first output line in the Markdown page
	keys   string // keystrokes to type; empty for the first step of a block
	output []string
	prompt string // expected prompt after the output; empty if the command keeps running
}

var (
	codeFenceRE       = regexp.MustCompile("^( *)```")
	unfencedCommandRE = regexp.MustCompile(`^[\s>]*\$ `)
	directiveRE       = regexp.MustCompile(`(?s)<!-- (not run|varies|terminal|keeps running|setup|file):?\s(.*?)-->`)
	// shellPrompt is the prompt of zooctl's shell.
	shellPrompt = regexp.MustCompile(`^[\w.:-]+ /\S*> $`)
	// inputLineRE splits a transcript line into the prompt and the text typed after it.
	inputLineRE = regexp.MustCompile(`^(\$ |> |[\w.:-]+ /\S*> |.*\[y/N\] )(.+)$`)
)

const bashPrompt = "$ "

// parse returns the transcripts of a page.
func parse(page string) ([]block, error) {
	var blocks []block
	lines := strings.Split(page, "\n")
	textStart := 0
	for i := 0; i < len(lines); i++ {
		opening := codeFenceRE.FindStringSubmatch(lines[i])
		if opening == nil {
			if unfencedCommandRE.MatchString(lines[i]) {
				return nil, fmt.Errorf("line %d: a transcript must be inside a ``` code block", i+1)
			}
			continue
		}

		b := block{line: i + 1, indent: opening[1]}
		comments := directiveRE.FindAllStringSubmatch(strings.Join(lines[textStart:i], "\n"), -1)
		isTranscript := strings.HasSuffix(lines[i], "```console")
		for i++; i < len(lines) && !codeFenceRE.MatchString(lines[i]); i++ {
			line := strings.TrimPrefix(lines[i], b.indent)
			b.lines = append(b.lines, line)
			isTranscript = isTranscript || strings.HasPrefix(strings.TrimSpace(line), bashPrompt)
		}
		textStart = i

		if !isTranscript && len(comments) == 0 {
			continue
		}

		if err := b.applyDirectives(comments); err != nil {
			return nil, fmt.Errorf("line %d: %w", b.line, err)
		}
		if isTranscript && b.file != "" {
			return nil, fmt.Errorf("line %d: a transcript is marked as a file, and would not run", b.line)
		}
		blocks = append(blocks, b)
	}
	return blocks, nil
}

func (b *block) applyDirectives(comments [][]string) error {
	b.terminal = "1"
	for _, c := range comments {
		name, value := c[1], strings.TrimSpace(c[2])
		if value == "" && name != "keeps running" {
			return fmt.Errorf("the comment %q needs a text after its colon", name)
		}

		switch name {
		case "not run":
			b.notRun = true
		case "keeps running":
			b.keepsRunning = true
		case "terminal":
			b.terminal = value
		case "file":
			b.file = value
		case "setup":
			b.setup += value + "\n"
		case "varies":
			re, err := regexp.Compile(value)
			if err != nil {
				return err
			}
			b.varies = append(b.varies, re)
		}
	}
	return nil
}

// steps splits the block at each input. The first step has no keys.
func (b *block) steps() []step {
	steps := []step{{line: b.line}}
	for i, line := range b.lines {
		last := &steps[len(steps)-1]
		switch typed := inputLineRE.FindStringSubmatch(line); {
		case line == "^C":
			steps = append(steps, step{line: b.line + i + 1, keys: ctrlC})
		case typed != nil:
			last.prompt = typed[1]
			steps = append(steps, step{line: b.line + i + 1, keys: typed[2] + "\n"})
		default:
			last.output = append(last.output, line)
		}
	}

	if !b.keepsRunning {
		steps[len(steps)-1].prompt = promptAfter(steps)
	}
	return steps
}

// promptAfter returns the prompt to expect after a block's last step. That is bash's prompt, unless the last
// input went to zooctl's shell and was not "exit".
func promptAfter(steps []step) string {
	if n := len(steps); n > 1 && shellPrompt.MatchString(steps[n-2].prompt) && steps[n-1].keys != "exit\n" {
		return steps[n-2].prompt
	}
	return bashPrompt
}

const ctrlC = "\x03"
