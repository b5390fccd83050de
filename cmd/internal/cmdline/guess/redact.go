package guess

import (
	"slices"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
)

var (
	plainPath = lazyregexp.New(`^[\w./-]+$`)
	quantity  = lazyregexp.New(`^-?([\d.]+[a-zA-Z]{0,3})+$`)
)

// redact returns the words of each line, with placeholders for anything that may be secret. Credentials are always
// replaced. Unless interactive is set, so is every word that is not known to be safe in a log.
//
// The lines are readings of the same input, so an argument that one line hides is hidden in all of them: the
// second path of 'get' may be the value of 'set'.
func redact(lines []token.Line, interactive bool) (redacted [][]string) {
	hidden := make(map[string]bool)
	for _, line := range lines {
		for n, i := range argumentIndexes(line.Command, line.Tokens) {
			if arg := line.Tokens[i].Value; !interactive && !isSafeArgument(line, n, arg) {
				hidden[arg] = true
			}
		}
	}

	for _, line := range lines {
		tokens := slices.Clone(line.Tokens)
		for i, t := range tokens {
			if t.Kind == token.DoubleDash && spec.Has(line.Command, spec.Program) && !interactive {
				tokens = append(tokens[:i+1], redactProgram(tokens[i+1:])...)
				break
			}

			unsafe := (t.Kind == token.Argument && hidden[t.Value]) || (t.HasValue && !interactive && !isSafeFlagValue(t))
			if unsafe || mayHoldCredentials(t) || strings.ContainsAny(t.Value, "\r\n") {
				tokens[i].Value = "VALUE"
			}
		}

		redacted = append(redacted, append(strings.Fields(fullName(line.Command)), spell(tokens)...))
	}
	return redacted
}

// redactProgram keeps only the name of a program. The first word may instead be a variable assignment or a whole
// shell command.
func redactProgram(program []token.Token) []token.Token {
	switch {
	case len(program) > 0 && !plainPath().MatchString(program[0].Value):
		return []token.Token{{Value: "CMD"}}
	case len(program) > 1:
		return []token.Token{program[0], {Value: "ARGS"}}
	}
	return program
}

// isSafeArgument reports whether arg, the argument of line with index n, is a path, a name or a count.
func isSafeArgument(line token.Line, n int, arg string) bool {
	switch kind := spec.Of(line.Command).KindAt(n); {
	case arg == "-", kind == spec.File:
		return true
	case kind != spec.Word:
		return strings.HasPrefix(arg, "/") || (n == 0 && plainPath().MatchString(arg))
	case n == 0 && isOneOf(line.Command.Parent().Name(), "context|cluster"):
		return plainPath().MatchString(arg)
	}
	return token.IsNumber(arg) && !takesValue(line.Command)
}

// isSafeFlagValue reports whether the flag t takes something other than free text. Credentials are left to
// [mayHoldCredentials].
func isSafeFlagValue(t token.Token) bool {
	switch name, valueType := t.Declared.Name, t.Declared.Value.Type(); {
	case isOneOf(name, "servers|context|cluster|id|tags|state|auth"), isSecretFlag(t), valueType == "bool", spec.KindOf(t.Declared) != spec.Word:
		return true
	case name == "output":
		return render.CheckFormat(t.Value) == nil
	case name == "field", valueType == "word":
		return plainPath().MatchString(t.Value)
	default:
		return isOneOf(valueType, "int|int32|int64|uint|uint64|float64|duration|size|status|mode|port") && quantity().MatchString(t.Value)
	}
}

func isSecretFlag(t token.Token) bool {
	return t.Kind == token.Flag && (strings.HasSuffix(t.Declared.Name, "password") || t.Declared.Value.Type() == "secret")
}

func mayHoldCredentials(t token.Token) bool {
	isReference := func(source string) bool { return strings.HasPrefix(source, "@") || strings.HasPrefix(source, "env:") }
	switch {
	case t.Is("servers"):
		return strings.Contains(t.Value, "@")
	case t.Is("auth"):
		_, source, _ := strings.Cut(t.Value, ":")
		return t.Value != "kerberos" && !isReference(source)
	case isSecretFlag(t):
		return t.Value != "" && !isReference(t.Value)
	}
	return strings.Contains(t.Value, "digest:")
}
