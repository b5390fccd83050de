package compat

import (
	"context"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/ops"
)

// A variant is a test case derived from a zooctl command line, for example by adding "-o json" or by running the
// command on a terminal. Its name identifies it in changes.txt, the list of intended differences between zooctl
// versions.
type variant struct {
	name     string
	command  string
	before   string                                 // a setup command, which always runs with the released executable
	prepare  func(context.Context, *ops.Conn) error // modifies the znodes before the command runs
	fault    fault
	terminal bool
}

var (
	// call matches a zooctl invocation in a shell command and captures its arguments.
	call = regexp.MustCompile(`(?:^|[\s(|;])zooctl((?: +` + wordSyntax + `)+)`)
	word = regexp.MustCompile(wordSyntax)

	pathWord   = regexp.MustCompile(`^(/[\w.-]+)+$`)
	numberWord = regexp.MustCompile(`^\d+(ms|[smhdkKM])?$`)

	tree = sync.OnceValue(cmd.Tree)
)

const wordSyntax = `(?:[^\s'"|;&<>()\\#]|\\.|'[^']*'|"[^"]*")+`

// words is a shell command, split into zooctl's arguments and the text before and after them.
type words struct {
	head, tail string
	all        []string
	named      int // the number of leading arguments that form the subcommand's name
}

func split(command string) (w words, ok bool) {
	at := call.FindStringSubmatchIndex(command)
	if at == nil {
		return w, false
	}

	w.head, w.tail = command[:at[2]], command[at[3]:]
	text := command[at[2]:at[3]]
	for _, span := range word.FindAllStringIndex(text, -1) {
		next := text[span[0]:span[1]]
		if next == "--" || span[1] == len(text) && strings.HasPrefix(w.tail, ">") { // the last word may belong to a redirection such as 2>
			w.tail = " " + text[span[0]:] + w.tail
			break
		}
		w.all = append(w.all, next)
	}

	for parent := tree(); w.named < len(w.all); w.named++ {
		child, _, _ := parent.Find(w.all[w.named : w.named+1]) // Find returns the parent for an unknown subcommand
		if child == nil || child == parent {
			break
		}
		parent = child
	}
	return w, true
}

// The "with" method returns the command line after replacing zooctl's arguments [i:j] with the given strings.
func (w words) with(i, j int, others ...string) string {
	return w.head + " " + strings.Join(slices.Concat(w.all[:i], others, w.all[j:]), " ") + w.tail
}

// shape returns a key that is equal for commands with the same name, flags and number of arguments.
func (w words) shape() string {
	others := slices.DeleteFunc(slices.Clone(w.all[w.named:]), func(word string) bool { return word[0] != '-' })
	return fmt.Sprint(w.all[:w.named], others, len(w.all))
}

func (w words) variants() []variant {
	command, end := w.with(0, 0), len(w.all)
	all := []variant{
		{name: "stdout is a file", command: "{ " + command + "\n} >/tmp/stdout; status=$?; cat /tmp/stdout; exit $status"},
		{name: "a context in use", command: command, before: `zooctl context add here -z "$ZOOCTL_SERVERS" && zooctl context use here && unset ZOOCTL_SERVERS`},
		{name: "on a terminal", command: command, terminal: true},
		{name: "JSON", command: w.with(end, end, "-o", "json")},
		{name: "a global flag first", command: w.with(0, 0, "--timeout", "600")},
		{name: "empty values", command: command, prepare: changeValues(func(string) string { return "" })},
		{name: "values of several lines", command: command, prepare: changeValues(func(v string) string { return v + "\n\n  " + v + "\n" })},
		{name: "a lost reply", command: command, fault: loseReply},
		{name: "an expired session", command: command, fault: expire},
	}

	for i := w.named; i < end; i++ {
		replace := func(name, text string, prepare func(context.Context, *ops.Conn) error) {
			all = append(all, variant{name: name, command: w.with(i, i+1, quote(text)), prepare: prepare})
		}
		switch given := w.all[i]; {
		case strings.HasPrefix(given, "--") && i+1 < end && w.all[i+1][0] != '-':
			all = append(all, variant{name: "a flag with =", command: w.with(i, i+2, given+"="+w.all[i+1])})
		case given[0] == '-':
		case pathWord.MatchString(given):
			dir, base := path.Split(given)
			replace("a missing path", dir+"missing", nil)
			for _, odd := range []string{dir + "*" + base[1:], dir + "[" + base[:1] + "]" + strings.Repeat("?", len(base)-1)} {
				replace("an odd name, missing beside a neighbour that fits", odd, copyZnodes(given, given))
				replace("an odd name beside a neighbour that fits", odd, copyZnodes(given, odd))
			}
			replace("an odd name", dir+"@a:b ü", copyZnodes(given, dir+"@a:b ü"))
		case numberWord.MatchString(given):
			replace("zero", "0", nil)
			replace("a negative number", "-"+given, nil)
		default:
			replace("an empty word", "", nil)
			all = append(all, variant{name: "a word of several lines", command: w.with(i, i+1, given+`$'\nline\n'`)})
		}
	}
	return all
}

// changeValues returns a setup function that replaces each znode's value v with change(v). It skips system znodes,
// empty values, and values of 64 KiB or more.
func changeValues(change func(string) string) func(context.Context, *ops.Conn) error {
	return func(ctx context.Context, c *ops.Conn) error {
		for _, v := range scan(ctx, c, "/") {
			if len(v.Data) > 0 && len(v.Data) < 1<<16 && !c.IsReserved(v.Path) {
				if _, err := c.Set(ctx, v.Path, []byte(change(string(v.Data))), ops.Any); err != nil {
					return err
				}
			}
		}
		return nil
	}
}

// copyZnodes returns a setup function that copies a subtree, creating the source if it is missing.
func copyZnodes(from, to string) func(context.Context, *ops.Conn) error {
	return func(ctx context.Context, c *ops.Conn) error {
		create := func(path string, data []byte) error {
			_, err := c.Create(ctx, path, data, ops.CreateOptions{Parents: true})
			if errors.Is(err, ops.ErrNodeExists) {
				return nil
			}
			return err
		}

		err := create(from, nil)
		for _, v := range scan(ctx, c, from) {
			if err == nil {
				err = create(to+strings.TrimPrefix(v.Path, from), v.Data)
			}
		}
		return err
	}
}

// scan returns the readable znodes in the tree at root, with their data.
func scan(ctx context.Context, c *ops.Conn, root string) (all []ops.Visit) {
	for v, err := range c.Scan(ctx, root, ops.ScanOptions{Data: true}) {
		if err == nil && v.Err == nil {
			v.Data = slices.Clone(v.Data)
			all = append(all, v)
		}
	}
	return all
}
