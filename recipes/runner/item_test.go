package runner_test

import (
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/recipes/runner"
)

func TestCommandGetsItsItem(t *testing.T) {
	long := strings.Repeat("x", 128<<10)
	fits := long[:len(long)-len("ZOOCTL_ITEM=")-1]
	base := runner.Command{Argv: []string{"cp", "{}", "--to={}.old"}, Env: []string{"A=1", "ZOOCTL_ITEM=of the outer worker"}}
	for _, test := range []struct {
		name  string
		item  runner.Item
		env   string // "" is none
		stdin string
		argv  []string // nil is refused
	}{
		{"a line", runner.Item{Data: []byte("a b"), Line: true}, "a b", "a b\n", []string{"cp", "a b", "--to=a b.old"}},
		{"bytes", runner.Item{Data: []byte("a\n")}, "a\n", "a\n", []string{"cp", "a\n", "--to=a\n.old"}},
		{"a placeholder", runner.Item{Data: []byte("{}")}, "{}", "{}", []string{"cp", "{}", "--to={}.old"}},
		{"with a NUL", runner.Item{Data: []byte("a\x00")}, "", "a\x00", nil},
		{"just short enough", runner.Item{Data: []byte(fits)}, fits, fits, []string{"cp", fits, "--to=" + fits + ".old"}},
		{"too long", runner.Item{Data: []byte(long)}, "", long, nil},
	} {
		t.Run(test.name, func(t *testing.T) {
			c, err := base.WithItem(test.item, "")
			if err != nil || !slices.Equal(c.Argv, base.Argv) {
				t.Fatal(c.Argv, err)
			}
			want := []string{"A=1"}
			if test.env != "" {
				want = append(want, "ZOOCTL_ITEM="+test.env)
			}
			if !slices.Equal(c.Env, want) {
				t.Errorf("%d variables, want %d", len(c.Env), len(want))
			}
			if got, err := io.ReadAll(c.Stdin); string(got) != test.stdin || err != nil {
				t.Errorf("%d bytes on stdin, want %d: %v", len(got), len(test.stdin), err)
			}
			c, err = base.WithItem(test.item, "{}")
			if test.argv == nil {
				if !errors.Is(err, runner.ErrNoArgument) {
					t.Errorf("as an argument: %v", err)
				}
				return
			}
			if err != nil || !slices.Equal(c.Argv, test.argv) {
				t.Errorf("%d arguments: %v", len(c.Argv), err)
			}
		})
	}
}

func TestItemIsNeverPartOfAShellScript(t *testing.T) {
	for _, test := range []struct {
		argv string
		ok   bool
	}{
		{"convert {} out", true},
		{"sh -c script name {}", true},
		{"rsync --file={} host", true},
		{"sh -c rm|{}", false},
		{"env A=1 /bin/bash -ec rm|{}", false},
		{"su -s /bin/sh user -c rm|{}", false},
		{"sh -c -- script name {}", true},
		{"bash --norc -o noclobber {}", true},
		{"sh -e -- {}", true},
		{"sh file -cx {}", true},
		{"convert", false},
		{"{}", false},
	} {
		c := runner.Command{Argv: strings.Fields(test.argv), OnWarning: func(text string) { t.Errorf("%s: %s", test.argv, text) }}
		if err := c.CheckPlaceholder("{}"); (err == nil) != test.ok {
			t.Errorf("%s: %v", test.argv, err)
		}
	}
}

func TestItemInAScriptAfterOtherOptionsGetsAWarning(t *testing.T) {
	t.Parallel()
	for _, argv := range []string{
		"sh -c -- rm|{}",
		"sh -c - rm|{}",
		"sh -ce rm|{}",
		"sh -c -e +x rm|{}",
		"bash -c -euo pipefail -O extglob rm|{}",
		"bash --norc --rcfile file -cx rm|{}",
	} {
		warned := false
		c := runner.Command{Argv: strings.Fields(argv), OnWarning: func(string) { warned = true }}
		if err := c.CheckPlaceholder("{}"); err != nil || !warned {
			t.Errorf("%s: error %v, warned %t", argv, err, warned)
		}
	}
}

func FuzzCheckPlaceholder(f *testing.F) {
	f.Add("bash --rcfile x -co pipefail --")
	f.Fuzz(func(t *testing.T, before string) {
		c := runner.Command{Argv: append(strings.Split(before, " "), "sh", "-c", "--", "echo {}")}
		warned := false
		c.OnWarning = func(string) { warned = true }
		if c.CheckPlaceholder("{}") == nil && !warned {
			t.Errorf("silently accepted %q", c.Argv)
		}
	})
}
