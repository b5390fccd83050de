package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCompareReportsRemovedAndChangedMembersOfRenamedTypes(t *testing.T) {
	const released = `package p
		func Open() *gate
		type gate struct { base; Rules []rule; Next *gate }
		type base struct { Name string }
		type rule struct { Limit int }
		func (*rule) Check()`
	renamed := strings.NewReplacer("gate", "guard", "base", "common", "rule", "policy").Replace(released)

	for _, c := range []struct{ old, now, want string }{
		{"Limit int", "Limit, Added int", ""},
		{"Name", "Title", "p.Open().Name: removed\n"},
		{"Check", "Verify", "p.Open().Rules.Check: removed\n"},
		{"Check()", "Check(int)", "p.Open().Rules.Check: changed from func() to func(int)\n"},
		{"Limit int", "Limit int64", "p.Open().Rules.Limit: changed from int to int64\n"},
	} {
		if got := compare(typeCheck(t, released), typeCheck(t, strings.Replace(renamed, c.old, c.now, 1))); string(got) != c.want {
			t.Errorf("%s to %s: got %q, want %q", c.old, c.now, got, c.want)
		}
	}
}

func typeCheck(t *testing.T, source string) []loadedPackage {
	t.Helper()
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "p.go", source, 0)
	require.NoError(t, err)
	pkg, err := (&types.Config{IgnoreFuncBodies: true}).Check("module/p", files, []*ast.File{file}, nil)
	require.NoError(t, err)
	return []loadedPackage{{Package: pkg, dir: "p"}}
}
