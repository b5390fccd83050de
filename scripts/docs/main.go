// Command docs generates the man pages and the shell completion scripts that are packaged with zooctl.
package main

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/internal/text/flagusage"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: docs DIR")
		os.Exit(64)
	}
	if err := write(os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, "docs:", err)
		os.Exit(1)
	}
}

func write(dir string) error {
	root := cmd.Tree()
	files := map[string][]byte{}
	addManPages(root, files)

	for name, shell := range map[string]string{
		"completions/zooctl.bash": "bash", "completions/_zooctl": "zsh", "completions/zooctl.fish": "fish", "completions/zooctl.ps1": "powershell",
	} {
		var b bytes.Buffer
		if _, err := cmd.CompletionScript(root, shell, &b); err != nil {
			return err
		}
		files[name] = b.Bytes()
	}

	for name, text := range files {
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(file, text, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// addManPages adds the man pages of c and all its subcommands to files, by file name.
func addManPages(c *cobra.Command, files map[string][]byte) {
	for _, sub := range c.Commands() {
		addManPages(sub, files)
	}
	if cmd.IsShellOnly(c) || c.Hidden {
		return
	}
	name := strings.ReplaceAll(c.CommandPath(), " ", "-")
	files["man/"+name+".1"] = renderManPage(c, name)
}

// renderManPage renders the man page for c using man(7) macros.
func renderManPage(c *cobra.Command, name string) []byte {
	var b bytes.Buffer
	fmt.Fprintf(&b, ".TH %q 1 \"\" zooctl \"User Commands\"\n", strings.ToUpper(name))
	fmt.Fprintf(&b, ".SH NAME\n%s \\- %s\n", escapeRoff(name), escapeRoff(c.Short))
	fmt.Fprintf(&b, ".SH SYNOPSIS\n.B %s\n", escapeRoff(cmd.Synopsis(c)))

	b.WriteString(".SH DESCRIPTION\n")
	for paragraph := range strings.SplitSeq(strings.TrimSpace(c.Long), "\n\n") {
		if strings.Contains("\n"+paragraph, "\n ") { // preserve the line breaks of an indented list
			fmt.Fprintf(&b, ".PP\n.nf\n%s\n.fi\n", escapeRoff(paragraph))
		} else {
			fmt.Fprintf(&b, ".PP\n%s\n", escapeRoff(paragraph))
		}
	}

	if c.HasAvailableSubCommands() {
		b.WriteString(".SH COMMANDS\n")
		listCommands(&b, c)
	}

	flags := flagusage.List(c.LocalFlags())
	c.LocalFlags().VisitAll(func(f *pflag.Flag) { // remove the "VALUE: " prefix of a description, which repeats the flag's value name
		value, _ := pflag.UnquoteUsage(f)
		flags = strings.Replace(flags, "  "+value+": ", "  ", 1)
	})
	if flags != "" {
		fmt.Fprintf(&b, ".SH OPTIONS\n.nf\n%s.fi\n", escapeRoff(flags))
	}

	if c.HasExample() {
		fmt.Fprintf(&b, ".SH EXAMPLES\n.nf\n%s\n.fi\n", escapeRoff(c.Example))
	}
	if codes := cmd.ExitCodes(c); codes != "" {
		fmt.Fprintf(&b, ".SH EXIT STATUS\n.nf\n%s.fi\n", escapeRoff(codes))
	}
	if c.HasParent() {
		fmt.Fprintf(&b, ".SH SEE ALSO\n.BR %s (1)\n", escapeRoff(strings.ReplaceAll(c.Parent().CommandPath(), " ", "-")))
		return b.Bytes()
	}

	topics := cmd.Topics()
	for _, topic := range slices.Sorted(maps.Keys(topics)) {
		if topic != "commands" && topic != "exit-codes" { // these topics have their own sections above
			fmt.Fprintf(&b, ".SH %s\n.nf\n%s.fi\n", strings.ToUpper(topic), escapeRoff(topics[topic]))
		}
	}
	return b.Bytes()
}

// listCommands writes a man page reference for each subcommand of c, recursively.
func listCommands(b *bytes.Buffer, c *cobra.Command) {
	for _, sub := range c.Commands() {
		if cmd.IsShellOnly(sub) || sub.Hidden {
			continue
		}
		fmt.Fprintf(b, ".TP\n.BR %s (1)\n%s\n", escapeRoff(strings.ReplaceAll(sub.CommandPath(), " ", "-")), escapeRoff(sub.Short))
		listCommands(b, sub)
	}
}

// escapeRoff escapes roff control characters in s.
func escapeRoff(s string) string {
	s = strings.NewReplacer(`\`, `\e`, "-", `\-`).Replace(s)
	lines := strings.Split(s, "\n")
	for i, line := range lines {
		if strings.HasPrefix(line, ".") || strings.HasPrefix(line, "'") {
			lines[i] = `\&` + line
		}
	}
	return strings.Join(lines, "\n")
}
