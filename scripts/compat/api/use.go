package main

import (
	"go/types"
	"strings"
)

// use adds a function that uses every name that a package exports.
func (s *source) use(pkg *types.Package) {
	name := s.pkg(pkg)
	s.printf("func _() {\n")
	for _, o := range exported(pkg) {
		full := name + "." + o.Name()
		switch o := o.(type) {
		case *types.Const:
			s.printf("const _ = %s\n", full)
		case *types.Var:
			s.printf("_ = &%s\n", full)
		case *types.Func:
			s.printf("_ = %s%s\n", full, arguments(o.Signature().TypeParams()))
		case *types.TypeName:
			var params *types.TypeParamList
			if named, ok := o.Type().(*types.Named); ok {
				params = named.TypeParams()
			}
			s.printf("{\nvar v %s%s\n_ = &v\n", full, arguments(params))
			s.members(o.Type())
			s.printf("}\n")
		}
	}
	s.printf("}\n\n")
}

// members uses the fields and methods of v, a variable of type t.
func (s *source) members(t types.Type) {
	for _, name := range fields(t) {
		s.printf("_ = &v.%s\n", name)
	}
	for _, name := range methods(t) {
		s.printf("_ = v.%s\n", name)
	}
}

func exported(pkg *types.Package) []types.Object {
	var all []types.Object
	for _, name := range pkg.Scope().Names() {
		if o := pkg.Scope().Lookup(name); o.Exported() {
			all = append(all, o)
		}
	}
	return all
}

// arguments are types for the parameters of a generic type or function.
func arguments(list *types.TypeParamList) string {
	if list.Len() == 0 {
		return ""
	}
	return "[int" + strings.Repeat(", int", list.Len()-1) + "]"
}
