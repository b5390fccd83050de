package config

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// TestExampleIsComplete: the example reads, and shows every field.
func TestExampleIsComplete(t *testing.T) {
	all, err := parseContexts([]byte(Example))
	if err != nil || len(all) != 3 {
		t.Fatal(all, err)
	}
	for field := range contextFields() {
		if field != "" && !strings.Contains(Example, "    "+field+": ") && !strings.Contains(Example, "    "+field+":  ") {
			t.Errorf("%s is missing", field)
		}
	}
}

// TestContextsOfTheUserStayAsTheyAre: comments, shared fields, order and a link to the file survive a
// change, and no other user can read it.
func TestContextsOfTheUserStayAsTheyAre(t *testing.T) {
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
	if err := os.WriteFile(elsewhere, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(elsewhere, filepath.Join(d.Config, contextFile)); err != nil {
		t.Fatal(err)
	}
	yes := true
	added := Context{
		Servers: []string{"b:1", "[::1]:2"}, Chroot: "/y", SessionTimeout: Duration(90 * time.Second), ConnectTimeout: Duration(time.Millisecond),
		Auth: []string{"digest:@/a b", "sasl"}, TLS: TLS{On: &yes, CA: "/ca", Cert: "/c", Key: "/k", Password: "env:P", Name: "*"}, MaxBuffer: 1 << 22, ReadOnly: true, Protected: true,
	}
	if err := d.PutContext("new", added, false); err != nil {
		t.Fatal(err)
	}
	if err := d.PutContext("new", Context{Servers: []string{"z:1"}}, false); !errors.Is(err, ErrContextExists) {
		t.Error(err)
	}
	if err := d.RemoveContext("old"); err != nil {
		t.Error(err)
	}
	if err := d.RemoveContext("old"); !errors.Is(err, ErrNoContext) {
		t.Error(err)
	}
	if got, err := d.Context("new"); err != nil || !reflect.DeepEqual(got, added) {
		t.Errorf("%+v, %v; want %+v", got, err, added)
	}
	got, err := os.ReadFile(elsewhere)
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{"# mine", "prod: &prod {servers: ['a:1'], chroot: /x} # careful", "copy: {<<: *prod, read_only: true}"} {
		if !strings.Contains(string(got), line) {
			t.Errorf("%q is gone:\n%s", line, got)
		}
	}
	if info, err := os.Stat(elsewhere); err != nil || info.Mode().Perm() != 0o600 {
		t.Error(info.Mode(), err)
	}
}

// TestContextsAddedAtOnceAllStay has several processes change the file.
func TestContextsAddedAtOnceAllStay(t *testing.T) {
	d := Dirs{Config: filepath.Join(t.TempDir(), "new")}
	var wg sync.WaitGroup
	for i := range 10 {
		wg.Go(func() {
			if err := d.PutContext("c"+strconv.Itoa(i), Context{Servers: []string{"a:1"}}, false); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	if names, _, err := d.Contexts(); len(names) != 10 || err != nil {
		t.Error(names, err)
	}
}

func TestContextNames(t *testing.T) {
	for name, good := range map[string]bool{"prod": true, "eu-1.staging_b": true, "ü": true, "": false, "a b": false, "-x": false, "a:b": false, "a/b": false, "a\n": false, "'a": false} {
		if err := CheckContextName(name); (err == nil) != good {
			t.Errorf("%q: %v", name, err)
		}
	}
}

func TestPreviousChoice(t *testing.T) {
	d := Dirs{State: t.TempDir()}
	for _, c := range []Choice{{Cluster: "dev"}, {Context: "prod"}, {Context: "prod"}} {
		if err := d.Choose(c); err != nil {
			t.Fatal(err)
		}
	}
	if c, err := d.Previous(); c != (Choice{Cluster: "dev"}) || err != nil {
		t.Error(c, err)
	}
}

func TestParseSize(t *testing.T) {
	for s, want := range map[string]Size{"1048575": 1048575, "0xfffff": 1048575, "0XF": 15, "512k": 1 << 19, "4M": 1 << 22, "1g": 1 << 30, "010": 10} {
		if got, err := ParseSize(s); got != want || err != nil {
			t.Errorf("%q: %v, %v; want %v", s, got, err, want)
		}
	}
	for _, s := range []string{"", "0", "-1", "+1", "4mb", "k", "1.5m", "0x", "0x1k", "2g", "1_000", "99999999999"} {
		if got, err := ParseSize(s); err == nil {
			t.Errorf("%q: %v", s, got)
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
		if again, err := ParseSize(strconv.Itoa(int(n))); n <= 0 || n > maxSize || again != n || err != nil {
			t.Errorf("%q is %d is %d (%v)", s, n, again, err)
		}
	})
}

// FuzzContexts: a file that reads can be changed, and then has the same contexts and the new one, or
// the change is refused and the file stays.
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
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := d.PutContext("fuzz", Context{Servers: []string{"f:1"}}, true); err != nil {
			if after, _ := os.ReadFile(file); string(after) != text {
				t.Errorf("%q was refused (%v) and became %q", text, err, after)
			}
			return
		}
		_, after, err := d.Contexts()
		if err != nil {
			t.Fatalf("%q: %v", text, err)
		}
		for name, c := range before {
			if name != "fuzz" && !reflect.DeepEqual(after[name], c) {
				t.Errorf("%q: %s is %+v, was %+v", text, name, after[name], c)
			}
		}
	})
}
