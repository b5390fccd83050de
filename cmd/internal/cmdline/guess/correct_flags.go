package guess

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/zkcompat"
	"github.com/zooctl/zooctl/cmd/internal/render"
)

// argumentFlags lists the flags that users type for what zooctl takes as the argument with the given index.
var argumentFlags = []struct {
	commands, flags string
	index           int
}{
	{"import|apply|plan|txn", "-f|-i|--file|--filename|--from-file|--input|--from", 0},
	{"import|apply|plan", "--to|--target|--dest", 1},
	{"export", "-f|-o|--file|--output|--out|--output-file|--to", 1},
	{"create|set|queue push|pool submit|counter set", "-d|--data|--value|--payload", 1},
	{"counter add", "--by|--delta|--amount|--step", 1},
	{"latch create", "-n|--count", 1},
	{"get|ls|stat|watch|export", "--path|--key", 0},
	{"cluster up|context add", "--name", 0},
}

func isOneOf(word, alternatives string) bool {
	return slices.Contains(strings.Split(alternatives, "|"), word)
}

// correctFlags tokenizes the words after cmd's name. It corrects the flags, turns flags into arguments where
// necessary, and inserts a missing "--".
func (c corrector) correctFlags(cmd *cobra.Command, words []string) []token.Token {
	// --key is the path in consul, but the TLS key in etcdctl. It can be the path only if there is no other.
	if at := slices.IndexFunc(words, isKeyFlag); at >= 0 && !slices.Contains(words[:at], "--") {
		if _, key, rest := cutArgumentFlag(cmd, words[at:]); key != "" {
			others := c.correctEachFlag(cmd, slices.Concat(words[:at], rest))
			if len(argumentIndexes(cmd, others)) > 0 || hasFlag(others, "tls-cert") {
				if !c.suggests() {
					return token.Split(token.FlagsOf(cmd), words)
				}
				words = slices.Concat(words[:at], []string{"--tls-key", key}, rest)
			}
		}
	}
	return c.correctEachFlag(cmd, words)
}

func isKeyFlag(word string) bool {
	name, _, _ := strings.Cut(word, "=")
	return isOneOf(name, "--key|-key")
}

func (c corrector) correctEachFlag(cmd *cobra.Command, words []string) (tokens []token.Token) {
	var moved [2][]token.Token
	for words = slices.Clone(words); len(words) > 0; {
		if index, value, rest := cutArgumentFlag(cmd, words); value != "" && moved[index] == nil {
			moved[index], words = []token.Token{{Value: value}}, rest
			continue
		}

		if c.suggests() && startsProgram(cmd, tokens, words) {
			words = slices.Insert(words, 0, "--")
		}

		c.correctFirstFlag(cmd, words)
		next, rest := token.Next(token.FlagsOf(cmd), words)
		tokens, words = append(tokens, next...), rest
	}

	tokens = slices.Concat(moved[0], tokens)
	if args := argumentIndexes(cmd, tokens); len(args) > 0 {
		return slices.Insert(tokens, args[0]+1, moved[1]...)
	}
	if moved[1] != nil {
		// The unknown flag makes the line invalid, because the first argument is missing.
		return append(tokens, token.Token{Kind: token.Unknown, Word: "--?"})
	}
	return tokens
}

// cutArgumentFlag consumes a flag from [argumentFlags] at the start of words. value is "" if there is none.
func cutArgumentFlag(cmd *cobra.Command, words []string) (index int, value string, rest []string) {
	name, value, attached := strings.Cut(words[0], "=")
	rest = words[1:]
	if !attached && len(rest) > 0 {
		value, rest = rest[0], rest[1:]
	}

	if flag := token.FlagsOf(cmd)(name); !strings.HasPrefix(name, "-") || (flag != nil && (flag.Name != "output" || !strings.ContainsAny(value, "./"))) {
		return 0, "", nil
	}

	for _, row := range argumentFlags {
		looksLikeFlag := strings.HasPrefix(value, "-") && !token.IsNumber(value) && (value != "-" || row.index > 0)
		if isOneOf(fullName(cmd), row.commands) && (isOneOf(name, row.flags) || isOneOf("-"+name, row.flags)) && !looksLikeFlag {
			return row.index, value, rest
		}
	}
	return 0, "", nil
}

// correctFirstFlag corrects the flag at the start of words in place. zkCli.sh's -timeout is the session timeout in
// milliseconds, so its value changes too.
func (c corrector) correctFirstFlag(cmd *cobra.Command, words []string) {
	name, value, attached := strings.Cut(words[0], "=")
	if !attached && len(words) > 1 {
		value = words[1]
	}

	switch {
	case name != "-timeout" || !token.IsNumber(value):
		words[0] = c.correctFlag(cmd, words)
	case !c.suggests() && (takesValue(cmd) || hasWaitFlag(cmd)): // it may be the value, or mean -w
	case attached:
		words[0] = "--session-timeout=" + value + "ms"
	default:
		words[0], words[1] = "--session-timeout", value+"ms"
	}
}

// correctFlag returns words[0], with the name corrected if it is an unknown flag.
func (c corrector) correctFlag(cmd *cobra.Command, words []string) string {
	word, flags := words[0], token.FlagsOf(cmd)
	name, value, attached := strings.Cut(word, "=")
	if c.suggests() && name == "--dry-run" && isOneOf(value, "client|server") { // as in kubectl
		return name
	}

	if !attached && len(words) > 1 {
		value = words[1]
	}
	isFormat := render.CheckFormat(value) == nil
	if name == "-w" && isFormat { // as in etcdctl
		return renameFlag(word, "-o")
	}
	if isOneOf(word, "--once|-once") && fullName(cmd) == "watch" {
		return "--count=1"
	}

	hasOneDash := len(name) > len("-xy") && name[0] == '-' && name[1] != '-'
	namesLongFlag := hasOneDash && flags("-"+name) != nil // -once is also valid syntax for -o=nce
	if tokens, _ := token.Next(flags, words); tokens[0].Kind != token.Unknown && !namesLongFlag {
		return word
	}
	if hasOneDash { // a long flag with one dash, as in zkCli.sh and consul
		if takesValue(cmd) && !c.suggests() {
			return word // it may be the value
		}
		name = "-" + name
	}

	synonym, accepted := FlagSynonym(cmd, name)
	switch {
	case flags(name) != nil:
		return renameFlag(word, name)
	case accepted:
		return renameFlag(word, synonym)
	// For a command that writes, a format could describe the input.
	case isOneOf(name, "--write-out|--format") && isFormat && spec.Of(cmd).Access != spec.AccessWrite:
		return renameFlag(word, "-o")
	case isOneOf(word, "--json|--yaml") && cmd.HasParent() && spec.Of(cmd).Access != spec.AccessWrite:
		return "--output=" + word[len("--"):]
	case !c.suggests(), synonym == "--auth": // the value of --auth has a syntax of its own
		return word
	case synonym != "":
		return renameFlag(word, synonym)
	case strings.HasPrefix(word, "--") && zkcompat.Hint(fullName(cmd)+" "+name, zkcompat.InShell(cmd)) == "":
		if similar := c.hint.SimilarFlag(cmd, name); similar != "" && (!token.IsNumber(value) || takesFlagValue(cmd, similar)) {
			return renameFlag(word, similar)
		}
	}

	return word
}

func takesFlagValue(cmd *cobra.Command, name string) bool {
	flag := token.FlagsOf(cmd)(name)
	return flag != nil && token.TakesValue(flag)
}
