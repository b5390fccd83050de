package runner_test

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/recipes/runner"
)

func TestWorkItemIsPassedToCommandInEnvironmentStdinAndArguments(t *testing.T) {
	long := strings.Repeat("x", 128<<10)
	fits := long[:len(long)-len("ZOOCTL_ITEM=")-1]
	base := runner.Command{Argv: []string{"cp", "{}", "--to={}.old"}, Env: []string{"A=1", "ZOOCTL_ITEM=of the outer worker"}}

	for _, test := range []struct {
		name  string
		item  runner.Item
		env   string // expected ZOOCTL_ITEM, or "" if it must be unset
		stdin string
		argv  []string // expected arguments, or nil if the item must be rejected as an argument
	}{
		{"a line", runner.Item{Data: []byte("a b"), Line: true}, "a b", "a b\n", []string{"cp", "a b", "--to=a b.old"}},
		{"bytes", runner.Item{Data: []byte("a\n")}, "a\n", "a\n", []string{"cp", "a\n", "--to=a\n.old"}},
		{"a placeholder", runner.Item{Data: []byte("{}")}, "{}", "{}", []string{"cp", "{}", "--to={}.old"}},
		{"shell syntax", runner.Item{Data: []byte("$A;'*'")}, "$A;'*'", "$A;'*'", []string{"cp", "$A;'*'", "--to=$A;'*'.old"}},
		{"with a NUL", runner.Item{Data: []byte("a\x00")}, "", "a\x00", nil},
		{"just short enough", runner.Item{Data: []byte(fits)}, fits, fits, []string{"cp", fits, "--to=" + fits + ".old"}},
		{"too long", runner.Item{Data: []byte(long)}, "", long, nil},
	} {
		t.Run(test.name, func(t *testing.T) {
			c, err := base.WithItem(test.item, "")
			require.NoError(t, err, "WithItem")
			require.Equal(t, base.Argv, c.Argv, "arguments without a placeholder")

			want := []string{"A=1"}
			if test.env != "" {
				want = append(want, "ZOOCTL_ITEM="+test.env)
			}
			assert.Equal(t, want, c.Env, "environment")
			got, err := io.ReadAll(c.Stdin)
			assert.Equal(t, test.stdin, string(got), "stdin")
			assert.NoError(t, err, "ReadAll")

			c, err = base.WithItem(test.item, "{}")
			if test.argv == nil {
				assert.ErrorIs(t, err, runner.ErrNoArgument, "WithItem with a placeholder")
				return
			}
			assert.NoError(t, err, "WithItem")
			assert.Equal(t, test.argv, c.Argv, "arguments with a placeholder")
		})
	}
}

// Replacing {} with a queue item inside an "sh -c" script would allow shell injection.
func TestSubstitutingWorkItemsIntoShellCodeIsRejected(t *testing.T) {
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
		c := runner.Command{Argv: strings.Fields(test.argv), OnWarning: func(text string) { t.Errorf("CheckPlaceholder(%q) warned %q, want no warning", test.argv, text) }}
		err := c.CheckPlaceholder("{}")
		assert.Equal(t, test.ok, err == nil, "whether CheckPlaceholder accepts %q (error %v)", test.argv, err)
	}
}

// Replacing {} with a queue item inside an "sh -c" script allows shell injection. CheckPlaceholder must warn about the
// script even if other shell options follow -c.
func TestShellInjectionRiskIsDetectedWhenShellHasExtraOptions(t *testing.T) {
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
		assert.NoError(t, c.CheckPlaceholder("{}"), "CheckPlaceholder(%q)", argv)
		assert.True(t, warned, "CheckPlaceholder(%q) must warn", argv)
	}
}

func FuzzCheckPlaceholder(f *testing.F) {
	f.Add("bash --rcfile x -co pipefail --")
	f.Fuzz(func(t *testing.T, before string) {
		c := runner.Command{Argv: append(strings.Split(before, " "), "sh", "-c", "--", "echo {}")}
		warned := false
		c.OnWarning = func(string) { warned = true }
		if c.CheckPlaceholder("{}") == nil && !warned {
			t.Errorf("CheckPlaceholder accepted %q silently, want an error or a warning", c.Argv)
		}
	})
}
