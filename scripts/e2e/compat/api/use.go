package main

import (
	"go/types"
	"regexp"
	"slices"
	"strings"
)

// emitUses generates a function that refers to every name that pkg exports, with its type. Compiling the
// function against a later version detects breaking changes that apidiff misses, since apidiff does not
// compare the members of a type that has moved and left an alias behind.
func (s *sourceFile) emitUses(pkg *types.Package) {
	name := s.qualifier(pkg)
	s.printf("func _() {\n")
	for _, o := range exportedObjects(pkg) {
		full := name + "." + o.Name()
		switch o := o.(type) {
		case *types.Const:
			s.printf("const _ = %s\n", full)
		case *types.Var:
			s.printf("_ = &%s\n", full)
		case *types.Func:
			if params := o.Signature().TypeParams(); params.Len() > 0 {
				s.printf("_ = %s%s\n", full, typeArguments(params))
			} else {
				s.emitAssignment(full, o.Type())
			}
		case *types.TypeName:
			var params *types.TypeParamList
			if named, ok := o.Type().(*types.Named); ok {
				params = named.TypeParams()
			}
			s.printf("{\nvar v %s%s\n_ = &v\n", full, typeArguments(params))
			s.emitMemberUses(o, params.Len() > 0)
			s.printf("}\n")
		}
	}
	s.printf("}\n\n")
}

// emitMemberUses generates a reference to each exported field and method of the type o. The generated code
// must already have declared a variable v of that type.
func (s *sourceFile) emitMemberUses(o *types.TypeName, generic bool) {
	for _, name := range slices.Concat(exportedFields(o.Type()), exportedMethods(o.Type())) {
		member, _, _ := types.LookupFieldOrMethod(o.Type(), true, o.Pkg(), name)
		if _, isField := member.(*types.Var); generic {
			s.printf("_ = v.%s\n", name)
		} else if isField {
			s.emitAssignment("&v."+name, types.NewPointer(member.Type()))
		} else {
			s.emitAssignment("v."+name, member.Type())
		}
	}
}

// unnameable matches type expressions that cannot be written in another module.
var unnameable = regexp.MustCompile(`INTERNAL|PUBLIC\.[a-z_]|(struct|interface)\{[^}]`)

// emitAssignment generates a statement that assigns expression to a variable of type t. If another module
// could not name that type, the assignment is untyped.
func (s *sourceFile) emitAssignment(expression string, t types.Type) {
	text := types.TypeString(t, func(p *types.Package) string {
		if strings.Contains(p.Path()+"/", "/internal/") {
			return "INTERNAL"
		}
		return "PUBLIC"
	})
	if unnameable.MatchString(text) {
		s.printf("_ = %s\n", expression)
		return
	}
	s.printf("var _ %s = %s\n", s.formatType(t), expression)
}

func exportedObjects(pkg *types.Package) []types.Object {
	var all []types.Object
	for _, name := range pkg.Scope().Names() {
		if o := pkg.Scope().Lookup(name); o.Exported() {
			all = append(all, o)
		}
	}
	return all
}

// typeArguments returns a type argument list that instantiates every type parameter with int.
func typeArguments(list *types.TypeParamList) string {
	if list.Len() == 0 {
		return ""
	}
	return "[int" + strings.Repeat(", int", list.Len()-1) + "]"
}
