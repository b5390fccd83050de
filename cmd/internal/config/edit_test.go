package config

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

func TestExampleConfigParsesAndShowsEveryField(t *testing.T) {
	all, err := parseContexts([]byte(Example))
	require.NoError(t, err)
	require.Len(t, all, 3, "contexts in the example")
	for field := range contextFields() {
		if field != "" && !strings.Contains(Example, "    "+field+": ") && !strings.Contains(Example, "    "+field+":  ") {
			t.Errorf("the example config does not show the field %s", field)
		}
	}
}

// TestEditingContextsPreservesRestOfFile checks that an edit keeps the comments and YAML anchors, follows a symbolic
// link to the file, and makes the file private.
func TestEditingContextsPreservesRestOfFile(t *testing.T) {
	testkind.Unix(t, "file modes and a symbolic link")
	d := Dirs{Config: t.TempDir()}
	elsewhere := filepath.Join(t.TempDir(), "dotfile")
	text := `# mine
contexts:
  prod: &prod {servers: [a:1], chroot: /x} # careful
  copy: {<<: *prod, read_only: true}
  old:
    servers: [o:1]
`
	require.NoError(t, os.WriteFile(elsewhere, []byte(text), 0o644))
	require.NoError(t, os.Symlink(elsewhere, filepath.Join(d.Config, contextFile)))

	yes := true
	added := Context{
		Servers: []string{"b:1", "[::1]:2"}, Chroot: "/y", SessionTimeout: Duration(90 * time.Second), ConnectTimeout: Duration(time.Millisecond),
		Auth: []string{"digest:@/a b", "sasl"}, TLS: TLS{On: &yes, CA: "/ca", Cert: "/c", Key: "/k", Password: "env:P", Name: "*"}, MaxBuffer: 1 << 22, ReadOnly: true, Protected: true,
	}

	require.NoError(t, d.PutContext("new", added, false))
	assert.ErrorIs(t, d.PutContext("new", Context{Servers: []string{"z:1"}}, false), ErrContextExists, "adding a context twice")
	assert.NoError(t, d.RemoveContext("old"))
	assert.ErrorIs(t, d.RemoveContext("old"), ErrNoContext, "removing a context twice")

	assert.Equal(t, added, must.Get(d.Context("new"))(t), "the added context")
	got, err := os.ReadFile(elsewhere)
	require.NoError(t, err)
	for _, line := range []string{"# mine", "prod: &prod {servers: ['a:1'], chroot: /x} # careful", "copy: {<<: *prod, read_only: true}"} {
		assert.Contains(t, string(got), line, "config file after the edits")
	}
	assert.Equal(t, os.FileMode(0o600), must.Get(os.Stat(elsewhere))(t).Mode().Perm(), "mode of the config file")
}

func TestConcurrentPutContextLosesNoUpdates(t *testing.T) {
	d := Dirs{Config: filepath.Join(t.TempDir(), "new")}
	var wg sync.WaitGroup
	for i := range 10 {
		wg.Go(func() {
			assert.NoError(t, d.PutContext("c"+strconv.Itoa(i), Context{Servers: []string{"a:1"}}, false))
		})
	}
	wg.Wait()
	names, _, err := d.Contexts()
	require.NoError(t, err)
	assert.Len(t, names, 10, "contexts after concurrent additions")
}

func TestCheckContextName(t *testing.T) {
	for name, good := range map[string]bool{"prod": true, "eu-1.staging_b": true, "ü": true, "": false, "a b": false, "-x": false, "a:b": false, "a/b": false, "a\n": false, "'a": false} {
		err := CheckContextName(name)
		assert.Equal(t, good, err == nil, "whether CheckContextName accepts %q (error: %v)", name, err)
	}
}

func TestReselectingCurrentContextDoesNotChangeSelectionHistory(t *testing.T) {
	d := Dirs{State: t.TempDir()}
	for _, c := range []Choice{{Cluster: "dev"}, {Context: "prod"}, {Context: "prod"}} {
		require.NoError(t, d.Choose(c))
	}
	assert.Equal(t, Choice{Cluster: "dev"}, must.Get(d.Previous())(t), "Previous")
}

func TestParseSize(t *testing.T) {
	for s, want := range map[string]Size{"1048575": 1048575, "0xfffff": 1048575, "0XF": 15, "512k": 1 << 19, "4M": 1 << 22, "1g": 1 << 30, "010": 10} {
		got, err := ParseSize(s)
		assert.NoError(t, err, "ParseSize(%q)", s)
		assert.Equal(t, want, got, "ParseSize(%q)", s)
	}
	for _, s := range []string{"", "0", "-1", "+1", "4mb", "k", "1.5m", "0x", "0x1k", "2g", "1_000", "99999999999"} {
		if got, err := ParseSize(s); err == nil {
			t.Errorf("ParseSize(%q) = %v, want an error", s, got)
		}
	}
}

func FuzzParseSize(f *testing.F) {
	for _, s := range []string{"1048575", "0xfffff", "4m", "2g", "-1", "1_0", "0x1k"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		n, err := ParseSize(s)
		if err != nil {
			return
		}
		assert.Positive(t, n, "ParseSize(%q)", s)
		assert.LessOrEqual(t, n, Size(maxSize), "ParseSize(%q)", s)
		assert.Equal(t, n, must.Get(ParseSize(strconv.Itoa(int(n))))(t), "%q after formatting and parsing it again", s)
	})
}

// FuzzContexts adds a context to any valid config file. The existing contexts must be preserved, and a failed edit
// must leave the file unchanged.
func FuzzContexts(f *testing.F) {
	for _, s := range []string{
		Example, "", "contexts:", "contexts: {}", "# only a comment", "contexts: {a: &a {servers: [x]}, b: *a, <<: {c: *a}}", "contexts: {a: {servers: x}}",
		"contexts:\n  ? a\n  : servers: [b:1]\n", "---\ncontexts: {a: {servers: [x]}}\n...\n", "{contexts: {\"a\": {servers: [x], session_timeout: 10}}}", "contexts: &c {a: {servers: [x]}}",
	} {
		f.Add(s)
	}

	f.Fuzz(func(t *testing.T, text string) {
		before, err := parseContexts([]byte(text))
		if err != nil {
			return
		}

		d := Dirs{Config: t.TempDir()}
		file := filepath.Join(d.Config, contextFile)
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))

		if err := d.PutContext("fuzz", Context{Servers: []string{"f:1"}}, true); err != nil {
			assert.Equal(t, text, string(must.Get(os.ReadFile(file))(t)), "config file after PutContext failed with %v", err)
			return
		}

		_, after, err := d.Contexts()
		require.NoError(t, err, "reading the contexts after editing %q", text)
		for name, c := range before {
			if name != "fuzz" {
				assert.Equal(t, c, after[name], "context %s after editing %q", name, text)
			}
		}
	})
}
