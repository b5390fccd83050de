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
		{"sh -c -- {}", false},
		{"sh -c - {}", false},
		{"sh -ce {}", false},
		{"sh -c -e +x {}", false},
		{"bash -c -euo pipefail -O extglob {}", false},
		{"bash --norc --rcfile file -cx {}", false},
		{"sh -c {}|/bin/sh name {}", false},
		{"sh -c -- script name {}", true},
		{"bash --norc -o noclobber {}", true},
		{"sh -e -- {}", true},
		{"sh file -cx {}", true},
		{"convert", false},
		{"{}", false},
	} {
		err := runner.Command{Argv: strings.Fields(test.argv)}.CheckPlaceholder("{}")
		assert.Equal(t, test.ok, err == nil, "whether CheckPlaceholder accepts %q (error %v)", test.argv, err)
	}
}

// Many programs other than shells execute the argument after -c.
func TestSubstitutingWorkItemsIntoCommandLineIsRejected(t *testing.T) {
	for _, test := range []struct {
		argv []string
		ok   bool
	}{
		{[]string{"zooctl", "lock", "run", "/l", "-c", "convert {}"}, false},
		{[]string{"flock", "file", "--command", "convert\t{}"}, false},
		{[]string{"runuser", "--command=convert {}"}, false},
		{[]string{"su", "app", "-lc", "true;{}"}, false},
		{[]string{"script", "-qec", "cat<{}"}, false},
		{[]string{"fish", "-c", "cat|{}"}, false},
		{[]string{"python3", "-c", "open('{}')"}, false},
		{[]string{"grep", "-c", "error {}"}, false},
		{[]string{"grep", "-c", "-e", "error {}"}, true},
		{[]string{"gzip", "-c", "--", "My Files/{}"}, true},
		{[]string{"gzip", "-c", "logs/{}"}, true},
		{[]string{"wc", "-c", "{}"}, true},
		{[]string{"flock", "file", "-c", "{}"}, true},
		{[]string{"python3", "-c", "import sys", "{}"}, true},
		{[]string{"rsync", "--sync", "My Files/{}"}, true},
		{[]string{"echo", "done with {}"}, true},
	} {
		err := runner.Command{Argv: test.argv}.CheckPlaceholder("{}")
		assert.Equal(t, test.ok, err == nil, "whether CheckPlaceholder accepts %q (error %v)", test.argv, err)
	}

	err := runner.Command{Argv: []string{"wc", "-c", "<item>"}}.CheckPlaceholder("<item>")
	assert.NoError(t, err, "CheckPlaceholder with shell operators in the placeholder itself")
}

func FuzzCheckPlaceholder(f *testing.F) {
	f.Add("bash --rcfile x -co pipefail --")
	f.Fuzz(func(t *testing.T, before string) {
		c := runner.Command{Argv: append(strings.Split(before, " "), "sh", "-c", "--", "echo {}")}
		if c.CheckPlaceholder("{}") == nil {
			t.Errorf("CheckPlaceholder accepted %q, want an error", c.Argv)
		}
	})
}
