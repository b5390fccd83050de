package sample

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func create(t *testing.T, conn *ops.Conn, path, value string) {
	t.Helper()
	must.Get(conn.Create(t.Context(), path, []byte(value), ops.CreateOptions{Parents: true}))(t)
}

func TestChildrenReturnsTheNamesBelowAllMatches(t *testing.T) {
	t.Parallel()
	conn := testzk.Dial(t, clustertest.Start(t, 1))
	for _, path := range []string{"/t/a/parts/0/state", "/t/b/parts/1", "/t/b/x[1]", "/t/leaf", "/t/private/hidden", "/literal/*/own", "/literal/b/other"} {
		create(t, conn, path, "")
	}
	must.Get(conn.SetACL(t.Context(), "/t/private", []wire.ACL{{Scheme: "world", ID: "anyone", Perms: wire.PermAll &^ wire.PermRead}}, ops.Any))(t)

	for dir, want := range map[string][]string{
		"/t/*":         {"parts", `x\[1]`},
		"/t/[a]":       {"parts"},
		"/t/?/parts":   {"0", "1"},
		"/t/*/parts/*": {"state"},
		"/t/a/**":      {"0", "parts", "state"},
		"/t/**/parts":  {"0", "1"},
		"/t/*/missing": nil,
		"/t/[":         nil,
		"/t//*":        nil,
		"/t/a":         nil,
		"/literal/*":   nil,
	} {
		paths, err := Children(t.Context(), conn, dir)
		require.NoError(t, err, "Children(%q)", dir)
		names, _ := Names(paths)
		assert.Equal(t, want, names, "names below %s", dir)
	}
}

func TestRequestsDoNotGrowWithTheTree(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	server := testzk.First(clustertest.Start(t, 1))
	direct := testzk.Dial(t, server)

	var writes []wire.MultiOp
	add := func(value string, format string, args ...any) {
		writes = append(writes, ops.CreateOp(fmt.Sprintf(format, args...), []byte(value), ops.CreateOptions{ACL: wire.WorldACL()}))
	}
	add("", "/t")
	for i := range 10_000 {
		add(`{"version":1}`, "/t/%d", i)
		add("", "/t/%d/parts", i)
	}

	for _, batch := range direct.Batches(writes) {
		require.NoError(t, direct.Commit(t.Context(), batch), "creating the tree")
	}
	for i := range 5 {
		create(t, direct, fmt.Sprint("/huge/", i), `{"blob":"`+strings.Repeat("x", 900<<10)+`"}`)
	}

	proxy := wiretest.NewProxy(t, server)
	conn := testzk.Dial(t, proxy.Addr)
	check := func(what, want string, limit int, read func() ([]string, error)) {
		proxy.Counts()
		began := time.Now()
		got := must.Get(read())(t)
		counts := proxy.Counts()
		t.Logf("%s: %v, requests %v", what, time.Since(began), counts)

		requests := 0
		for _, n := range counts {
			requests += n
		}
		assert.LessOrEqual(t, requests, limit, "requests for %s", what)
		assert.True(t, slices.ContainsFunc(got, func(s string) bool { return strings.HasSuffix(s, want) }), "results for %s lack %q", what, want)
	}

	for dir, limit := range map[string]int{"/t/*": 210, "/t/**": 510} {
		check(dir, "/parts", limit, func() ([]string, error) { return Children(t.Context(), conn, dir) })
	}
	check("fields of /t/*", ".version\tnumber", 210, func() ([]string, error) {
		return Values{Paths: []string{"/t/*"}, Patterns: true}.Fields(t.Context(), conn, "")
	})

	values := must.Get(Values{Paths: []string{"/huge/*"}, Patterns: true}.read(t.Context(), conn))(t)
	assert.Equal(t, 2, len(values), "number of huge values read")
}

func TestFieldsReadsPlainAndCompressedValues(t *testing.T) {
	t.Parallel()
	conn := testzk.Dial(t, clustertest.Start(t, 1))
	compress := func(text string) string {
		var b bytes.Buffer
		w := gzip.NewWriter(&b)
		must.Get(w.Write([]byte(text)))(t)
		require.NoError(t, w.Close())
		return b.String()
	}

	create(t, conn, "/v/a", `{"a":1,"both":1}`)
	create(t, conn, "/v/b", `{"both":"","b":null}`)
	create(t, conn, "/v/c", compress(`{"c":true}`))
	create(t, conn, "/bomb", compress(`{"a":"`+strings.Repeat("x", maxValueBytes)+`"}`))

	for _, c := range []struct {
		values Values
		want   []string
	}{
		{Values{Paths: []string{"/v/*"}, Patterns: true}, []string{".a\tnumber", ".both\tnumber", ".b\tnull"}},
		{Values{Paths: []string{"/v/*"}}, nil},
		{Values{Paths: []string{"/missing", "//", "/v/c"}, Encoding: "auto"}, []string{".c\tboolean"}},
		{Values{Paths: []string{"/bomb"}, Encoding: "gzip"}, nil},
	} {
		assert.Equal(t, c.want, must.Get(c.values.Fields(t.Context(), conn, ""))(t), "fields of %+v", c.values)
	}
}

func TestEverySuggestedFieldCanBeRead(t *testing.T) {
	data := []byte(`{"a.b":1,"a b":1,"a=b":1,"a\"b":1,"a\\b":1,"a[0]":1,"a\tb":1,"0":1,"a+":1,"@a":1,"*a":1,"日":1,"":1,"list":[{"x":1}],"text":"{\"x\":1}"}`)
	fields := fieldsBelow(data, "")
	assert.Len(t, fields, 15, "top-level fields")
	for _, field := range fields {
		name, _, _ := strings.Cut(field, "\t")
		assert.NotNil(t, lookUp(data, name), "value of the suggested field %s", name)

		parent, last, ok := SplitField(".x" + name)
		assert.Equal(t, []any{".x", name, true}, []any{parent, last, ok}, "SplitField(%q)", ".x"+name)
	}

	assert.Equal(t, []string{"[0]\tobject"}, fieldsBelow(data, ".list"), "fields of an array")
	assert.Equal(t, []string{".x\tnumber"}, fieldsBelow(data, ".list[0]"), "fields of an array element")
	assert.Empty(t, fieldsBelow(data, ".text"), "fields of a string that contains JSON")
	assert.Empty(t, fieldsBelow([]byte(`{"a":1`), ""), "fields of invalid JSON")
}

func TestSuggestedFieldsEscapeControlCharacters(t *testing.T) {
	data := []byte(`{"a\u001b":1,"b\u007f":1,"c\u009b":1,"d\u202e":1,"e\u2028":1}`)
	var want []string
	for _, name := range []string{`."a\u001b"`, `."b\u007f"`, `."c\u009b"`, `."d\u202e"`, `."e\u2028"`} {
		want = append(want, name+"\tnumber")
	}
	assert.Equal(t, want, fieldsBelow(data, ""), "fields of %s", data)
}

func TestSplitFieldRejectsTextThatIsNotAName(t *testing.T) {
	for _, word := range []string{"a", ".a=", ".a=1.5", `."a"=.b`, ".a[x"} {
		_, _, ok := SplitField(word)
		assert.False(t, ok, "whether SplitField accepts %q", word)
	}
}
