package main

import (
	"go/types"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// packageDeclarations returns a package's exported declarations without function bodies, and the import paths that they
// need. It includes the unexported types that those declarations refer to.
func packageDeclarations(pkg *types.Package) ([]byte, []string, error) {
	s := newSourceFile(pkg.Name())
	s.ownPackage = pkg
	done := map[string]bool{}
	for more := true; more; {
		more = false
		for _, name := range pkg.Scope().Names() {
			o := pkg.Scope().Lookup(name)
			if done[name] || (!o.Exported() && !s.mentionsType(o)) {
				continue
			}
			s.emitDeclaration(o)
			done[name], more = true, true
		}
	}

	text, err := s.format()
	return text, slices.Sorted(maps.Keys(s.imports)), err
}

// mentionsType reports whether o is a type whose name appears in the source generated so far.
func (s *sourceFile) mentionsType(o types.Object) bool {
	_, ok := o.(*types.TypeName)
	return ok && regexp.MustCompile(`(^|[^.\w])`+o.Name()+`\b`).Match(s.body.Bytes())
}

func (s *sourceFile) emitDeclaration(o types.Object) {
	switch o := o.(type) {
	case *types.Const:
		kind := ""
		if basic, ok := o.Type().(*types.Basic); !ok || basic.Info()&types.IsUntyped == 0 {
			kind = s.formatType(o.Type())
		}
		s.printf("const %s %s = %s\n", o.Name(), kind, o.Val().ExactString())
	case *types.Var:
		s.printf("var %s %s\n", o.Name(), s.formatType(o.Type()))
	case *types.Func:
		s.printf("func %s%s { panic(0) }\n", o.Name(), strings.TrimPrefix(s.formatType(o.Type()), "func"))
	case *types.TypeName:
		if alias, ok := o.Type().(*types.Alias); ok {
			s.printf("type %s = %s\n", o.Name(), s.formatType(alias.Rhs()))
			return
		}
		named := o.Type().(*types.Named)
		s.printf("type %s%s %s\n", o.Name(), s.formatTypeParams(named.TypeParams()), s.formatType(withoutUnexportedFields(named.Underlying())))
		for m := range named.Methods() {
			if m.Exported() {
				s.printf("func (%s) %s%s { panic(0) }\n", s.formatType(m.Signature().Recv().Type()), m.Name(), strings.TrimPrefix(s.formatType(m.Type()), "func"))
			}
		}
	}
}

func (s *sourceFile) formatTypeParams(list *types.TypeParamList) string {
	var all []string
	for p := range list.TypeParams() {
		all = append(all, p.Obj().Name()+" "+s.formatType(p.Constraint()))
	}
	if all == nil {
		return ""
	}
	return "[" + strings.Join(all, ", ") + "]"
}

// withoutUnexportedFields replaces the unexported, non-embedded fields of a struct type with one blank field.
// That field preserves whether the struct is comparable.
func withoutUnexportedFields(t types.Type) types.Type {
	all, ok := t.(*types.Struct)
	if !ok {
		return t
	}

	var fields []*types.Var
	var tags []string
	for i := range all.NumFields() {
		if f := all.Field(i); f.Exported() || f.Embedded() {
			fields, tags = append(fields, f), append(tags, all.Tag(i))
		}
	}

	if len(fields) < all.NumFields() {
		var rest types.Type = types.NewStruct(nil, nil)
		if !types.Comparable(all) {
			rest = types.NewArray(types.NewSignatureType(nil, nil, nil, nil, nil, false), 0)
		}
		fields = append(fields, types.NewField(0, nil, "_", rest, false))
	}
	return types.NewStruct(fields, tags)
}
