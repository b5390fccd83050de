package config

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestContexts(t *testing.T) {
	d := Dirs{Config: t.TempDir()}
	if _, err := d.Context("prod"); !errors.Is(err, ErrNoContext) {
		t.Error(err)
	}
	text := `contexts:
  dev: {servers: [c:1]}
  prod: {servers: [a:2181, b:2181], chroot: /x, session_timeout: 2d, auth: [digest:env:PW], protected: true}
`
	if err := os.WriteFile(filepath.Join(d.Config, contextFile), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	want := Context{Servers: []string{"a:2181", "b:2181"}, Chroot: "/x", SessionTimeout: Duration(48 * time.Hour), Auth: []string{"digest:env:PW"}, Protected: true}
	if got, err := d.Context("prod"); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, %v; want %+v", got, err, want)
	}
	if _, err := d.Context("test"); !errors.Is(err, ErrNoContext) {
		t.Error(err)
	}
}

// TestSharedFields reads contexts that take fields, or whole contexts, from elsewhere in the file.
func TestSharedFields(t *testing.T) {
	d := Dirs{Config: t.TempDir()}
	text := `contexts:
  base: &base {servers: [a:1], chroot: /x}
  own: {<<: *base, chroot: /y}
  same: *base
  <<: {more: {servers: [b:1]}, own: {servers: [c:1]}}
`
	if err := os.WriteFile(filepath.Join(d.Config, contextFile), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]Context{
		"own": {Servers: []string{"a:1"}, Chroot: "/y"}, "same": {Servers: []string{"a:1"}, Chroot: "/x"}, "more": {Servers: []string{"b:1"}},
	} {
		if got, err := d.Context(name); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v, %v; want %+v", name, got, err, want)
		}
	}
}

// BenchmarkContexts reads a file of ten thousand contexts, which takes ten times as long as one of a
// thousand.
func BenchmarkContexts(b *testing.B) {
	for _, n := range []int{1000, 10_000} {
		d := Dirs{Config: b.TempDir()}
		text := []byte("contexts:\n")
		for i := range n {
			text = fmt.Appendf(text, "  c%d: {servers: [a:1]}\n", i)
		}
		if err := os.WriteFile(filepath.Join(d.Config, contextFile), text, 0o600); err != nil {
			b.Fatal(err)
		}
		b.Run(strconv.Itoa(n), func(b *testing.B) {
			for b.Loop() {
				if _, err := d.Context("c7"); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// TestCorruptFileIsNamedInOneLine checks that a file that makes no sense is named in one line.
func TestCorruptFileIsNamedInOneLine(t *testing.T) {
	d := Dirs{Config: t.TempDir(), State: t.TempDir()}
	file := filepath.Join(d.Config, contextFile)
	for content, want := range map[string]string{
		"contexts: [":                  "line 1",
		"contexts: 7":                  "line 1",
		"contexts: {a: {server: [x]}}": "server not found",
		"contexts: {a: {}}":            `"a" has no servers`,
		"contexts: {a: 7}":             "line 1",
		"contexts: &c {<<: *c}":        "nested too deeply",
		"contexts: {a: &a {<<: *a}}":   "contains itself",
		"contexts:\n  a: {servers: [x]}\n  a: {servers: [y]}":  `line 3: context "a" is already defined on line 2`,
		"contexts: {a: {servers: [x], session_timeout: soon}}": "not a duration",
		strings.Repeat("#", 1<<20+1):                           "larger than",
	} {
		os.WriteFile(file, []byte(content), 0o600)
		_, err := d.Context("a")
		if bad, ok := errors.AsType[*FileError](err); !ok || bad.File != file || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%.40q: %v", content, err)
		}
	}
	file = filepath.Join(d.State, choiceFile)
	for _, content := range []string{"", "cluster", "cluster ", "server x\n", "cluster a\ncluster b\n", "cluster a b"} {
		os.WriteFile(file, []byte(content), 0o600)
		_, err := d.Current()
		if bad, ok := errors.AsType[*FileError](err); !ok || bad.File != file {
			t.Errorf("%q: %v", content, err)
		}
	}
}

func TestChoice(t *testing.T) {
	d := Dirs{State: filepath.Join(t.TempDir(), "new")}
	for _, c := range []Choice{{}, {Cluster: "dev"}, {Context: "prod"}, {}, {}} {
		if err := d.Choose(c); err != nil {
			t.Fatal(err)
		}
		if got, err := d.Current(); got != c || err != nil || got.IsZero() != (c == Choice{}) {
			t.Errorf("%+v, %v; want %+v", got, err, c)
		}
		if files, _ := filepath.Glob(filepath.Join(d.State, "*.*")); len(files) > 0 {
			t.Errorf("left behind: %v", files)
		}
	}
	if err := (Dirs{}).Choose(Choice{Cluster: "dev"}); !errors.Is(err, errNoHome) {
		t.Error(err)
	}
	if c, err := (Dirs{}).Current(); err != nil || !c.IsZero() {
		t.Error(c, err)
	}
}

func TestParseDuration(t *testing.T) {
	for s, want := range map[string]time.Duration{
		"1.5s": 1500 * time.Millisecond, "7d": 168 * time.Hour, "1d12h": 36 * time.Hour, "0.5d": 12 * time.Hour, "0": 0, "1d0s": 24 * time.Hour,
		"10": 10 * time.Second, "0.25": 250 * time.Millisecond, "60.": time.Minute,
	} {
		if got, err := ParseDuration(s); got != want || err != nil {
			t.Errorf("%q: %v, %v; want %v", s, got, err, want)
		}
	}
	for _, s := range []string{"", ".", "-5", "1d5", "1.2.3", "-1s", "-1d", "d", "1d2d", "1dd", "1h1d", "1e9d", "106752d", "1d-1s", "soon", "106751d23h59m59s"} {
		if got, err := ParseDuration(s); err == nil {
			t.Errorf("%q: %v", s, got)
		}
	}
}

func FuzzParseDuration(f *testing.F) {
	f.Add("1d12h")
	f.Fuzz(func(t *testing.T, s string) {
		d, err := ParseDuration(s)
		if err == nil && d < 0 {
			t.Errorf("%q is %v", s, d)
		}
		if again, err2 := ParseDuration(d.String()); err == nil && (err2 != nil || again != d) {
			t.Errorf("%q is %v is %v (%v)", s, d, again, err2)
		}
	})
}
