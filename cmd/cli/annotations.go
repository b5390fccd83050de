package cli

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/render"
)

// These annotations declare what a command does to the ensemble. --read-only, protected contexts and the
// generated documents depend on them, and TestTree requires one for each runnable command. The numbers are the
// command's exit codes besides those of its kind.
func Reads(codes ...int) map[string]string {
	return access("reads", []int{0, 64, 66, 69, 70, 75, 77, 79, SignalBase}, codes)
}

func Writes(codes ...int) map[string]string {
	return access("writes", []int{0, 64, 65, 66, 69, 70, 74, 75, 77, 79, SignalBase}, codes)
}

// Local is for a command that opens no ZooKeeper session.
func Local(codes ...int) map[string]string {
	return access("local", []int{0, 64, 70, SignalBase}, codes)
}

// WithEnv makes a command accept '-o env', which prints variables for a shell.
func WithEnv(annotations map[string]string) map[string]string {
	return WithFormats(annotations, render.FormatEnv)
}

// WithFormats makes a command accept additional output formats.
func WithFormats(annotations map[string]string, formats ...string) map[string]string {
	annotations["formats"] = strings.Join(formats, " ")
	return annotations
}

// hasFormat reports whether cmd accepts an additional output format.
func hasFormat(cmd *cobra.Command, format string) bool {
	return slices.Contains(strings.Fields(cmd.Annotations["formats"]), format)
}

func access(kind string, usual, more []int) map[string]string {
	all := slices.Concat(usual, more)
	slices.Sort(all)
	text := make([]string, 0, len(all))
	for _, code := range slices.Compact(all) {
		text = append(text, strconv.Itoa(code))
	}
	return map[string]string{"access": kind, "exits": strings.Join(text, " ")}
}

// ShellOnly marks a command that exists only in a shell, because it works on ShellState.
func ShellOnly(annotations map[string]string) map[string]string {
	annotations = maps.Clone(annotations)
	annotations["shell"] = "only"
	return annotations
}

// AsksItself marks a command that asks before it writes to a protected context, see
// [App.IsProtected]: its question shows what is written.
func AsksItself(annotations map[string]string) map[string]string {
	annotations = maps.Clone(annotations)
	annotations["question"] = "own"
	return annotations
}

// NeverProtected marks a command that may not run on a protected context, not even with --yes.
func NeverProtected(annotations map[string]string) map[string]string {
	annotations = maps.Clone(annotations)
	annotations["protected"] = "refused"
	return annotations
}

// Evaluated marks a command with an answer that scripts evaluate. On failure App.Run prints
// "(exit N)", because `eval "$(cmd)"` ignores the exit status of cmd.
func Evaluated(annotations map[string]string) map[string]string {
	annotations = maps.Clone(annotations)
	annotations["answer"] = "evaluated"
	return annotations
}

// ExitCodesOf returns the exit codes that cmd can give, in order.
func ExitCodesOf(cmd *cobra.Command) []int {
	var codes []int
	for word := range strings.FieldsSeq(cmd.Annotations["exits"]) {
		if code, err := strconv.Atoi(word); err == nil {
			codes = append(codes, code)
		}
	}
	return codes
}
