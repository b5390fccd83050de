package spec

import (
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
)

// Declarations are stored in cobra's string annotations, and only this file knows the encoding.

const (
	accessKey     = "access"
	argsKey       = "args"
	exitsKey      = "exits"
	formatsKey    = "formats"
	emptyKey      = "if-empty"
	traitsKey     = "traits" // the bit mask, in decimal
	unixToolKey   = "like"
	topicsKey     = "topics"
	writeFlagsKey = "writes-with" // present for AccessMayWrite
)

var accessNames = [...]string{AccessLocal: "local", AccessRead: "reads", AccessMayWrite: "reads", AccessWrite: "writes"}

// Annotations returns c as the annotations of a cobra command.
func (c Command) Annotations() map[string]string {
	annotations := map[string]string{}
	if c.Traits != 0 {
		annotations[traitsKey] = strconv.FormatUint(uint64(c.Traits), 10)
	}

	setIfAny := func(key string, words ...string) {
		if text := strings.Join(words, " "); text != "" {
			annotations[key] = text
		}
	}
	setIfAny(formatsKey, c.Formats...)
	setIfAny(emptyKey, c.IfEmpty)
	setIfAny(unixToolKey, c.Namesake)
	setIfAny(topicsKey, c.Topics...)

	if c.Access == AccessNone {
		return annotations
	}

	annotations[accessKey] = accessNames[c.Access]
	annotations[argsKey] = encodeArgs(c.Args)
	annotations[exitsKey] = encodeCodes(c.ExitCodes)
	if c.Access == AccessMayWrite {
		annotations[writeFlagsKey] = strings.Join(c.WriteFlags, " ")
	}
	return annotations
}

// Of returns the declaration of cmd.
func Of(cmd *cobra.Command) Command {
	c := Command{
		Access:   Access(slices.Index(accessNames[1:], cmd.Annotations[accessKey]) + 1),
		Traits:   traitsOf(cmd),
		Formats:  strings.Fields(cmd.Annotations[formatsKey]),
		IfEmpty:  cmd.Annotations[emptyKey],
		Namesake: cmd.Annotations[unixToolKey],
		Topics:   strings.Fields(cmd.Annotations[topicsKey]),
	}

	if flags, ok := cmd.Annotations[writeFlagsKey]; ok {
		c.Access, c.WriteFlags = AccessMayWrite, strings.Fields(flags)
	}

	for word := range strings.FieldsSeq(cmd.Annotations[argsKey]) {
		c.Args = append(c.Args, Arg{Kind: Kind(word[0]), Optional: strings.Contains(word, "?"), Repeats: strings.Contains(word, "+")})
	}
	for word := range strings.FieldsSeq(cmd.Annotations[exitsKey]) {
		if code, err := strconv.Atoi(word); err == nil {
			c.ExitCodes = append(c.ExitCodes, code)
		}
	}
	return c
}

// Has reports whether cmd has one of the traits. It is faster than [Of].
func Has(cmd *cobra.Command, traits Trait) bool { return traitsOf(cmd)&traits != 0 }

func traitsOf(cmd *cobra.Command) Trait {
	text, ok := cmd.Annotations[traitsKey]
	if !ok {
		return 0
	}

	mask, _ := strconv.ParseUint(text, 10, 0) // Annotations has written a valid number
	return Trait(mask)
}

// HasFormat reports whether cmd declares format as an additional --output format.
func HasFormat(cmd *cobra.Command, format string) bool {
	return slices.Contains(strings.Fields(cmd.Annotations[formatsKey]), format)
}

func encodeArgs(args []Arg) string {
	var text []byte
	for _, arg := range args {
		text = append(text, byte(arg.Kind))
		if arg.Repeats {
			text = append(text, '+')
		}
		if arg.Optional {
			text = append(text, '?')
		}
		text = append(text, ' ')
	}
	return strings.TrimSpace(string(text))
}

func encodeCodes(codes []int) string {
	codes = slices.Clone(codes)
	slices.Sort(codes)
	text := make([]byte, 0, 64)
	for _, code := range slices.Compact(codes) {
		text = append(strconv.AppendInt(text, int64(code), 10), ' ')
	}
	return strings.TrimSpace(string(text))
}
