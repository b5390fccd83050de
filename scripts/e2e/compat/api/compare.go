package main

import (
	"bytes"
	"fmt"
	"go/types"
	"reflect"
	"slices"
	"strings"
)

// compare returns a line for each field or method that was reachable from the released API and is now missing or
// has another type. Other modules cannot name an internal type, but they can use its members through an exported
// field, result or alias. When such a type moves, apidiff reports only the move. compare therefore matches the
// module's types by where they are used rather than by name.
func compare(released, current []loadedPackage) []byte {
	c := comparison{seen: map[[2]string]bool{}}
	for _, old := range released {
		c.module = strings.TrimSuffix(old.Path(), old.dir)
		i := slices.IndexFunc(current, func(p loadedPackage) bool { return p.dir == old.dir })
		if i < 0 {
			c.compareObjects(old.dir, nil, nil)
			continue
		}
		for _, o := range exportedObjects(old.Package) {
			c.compareObjects(old.dir+"."+o.Name(), o, current[i].Scope().Lookup(o.Name()))
		}
	}
	return c.report.Bytes()
}

type comparison struct {
	module string             // import path prefix
	seen   map[[2]string]bool // pairs of old and new named types already compared; stops infinite recursion
	report bytes.Buffer
}

func (c *comparison) compareObjects(path string, old, now types.Object) {
	if now == nil {
		fmt.Fprintf(&c.report, "%s: removed\n", path)
	} else if !c.match(path, old.Type(), now.Type()) {
		fmt.Fprintf(&c.report, "%s: changed from %s to %s\n", path, old.Type(), now.Type())
	}
}

// match reports whether two types have the same shape. It adds the differences of their members to the report.
func (c *comparison) match(path string, old, now types.Type) bool {
	old, now = types.Unalias(old), types.Unalias(now)
	if reflect.TypeOf(old) != reflect.TypeOf(now) {
		return false
	}

	switch old := old.(type) {
	case *types.Named:
		return c.matchNamed(path, old, now.(*types.Named))
	case *types.Struct, *types.Interface:
		c.compareMembers(path, fieldsAndPromoted(old, map[types.Type]bool{}), old, now)
		if types.IsInterface(old) {
			c.compareMembers(path, exportedMethods(old), old, now)
		}
		return true
	case *types.Signature:
		now := now.(*types.Signature)
		return old.Variadic() == now.Variadic() &&
			c.match(path+"(argument)", old.Params(), now.Params()) && c.match(path+"()", old.Results(), now.Results())
	case *types.Tuple:
		return slices.EqualFunc(slices.Collect(old.Variables()), slices.Collect(now.(*types.Tuple).Variables()),
			func(a, b *types.Var) bool { return c.match(path, a.Type(), b.Type()) })
	case *types.Map:
		now := now.(*types.Map)
		return c.match(path, old.Key(), now.Key()) && c.match(path, old.Elem(), now.Elem())
	case container:
		return c.match(path, old.Elem(), now.(container).Elem())
	case *types.Basic:
		return old.Kind() == now.(*types.Basic).Kind()
	}
	return true // a type parameter, which is not compared further
}

// container is a pointer, slice, array or channel type.
type container interface{ Elem() types.Type }

func (c *comparison) matchNamed(path string, old, now *types.Named) bool {
	if !strings.HasPrefix(old.String(), c.module) {
		return old.Origin().String() == now.Origin().String() &&
			slices.EqualFunc(slices.Collect(old.TypeArgs().Types()), slices.Collect(now.TypeArgs().Types()),
				func(a, b types.Type) bool { return c.match(path, a, b) })
	}

	pair := [2]string{old.String(), now.String()}
	if c.seen[pair] {
		return true
	}
	c.seen[pair] = true

	if !types.IsInterface(old) {
		c.compareMembers(path, exportedMethods(old), old, now)
	}
	return c.match(path, old.Underlying(), now.Underlying())
}

func (c *comparison) compareMembers(path string, names []string, old, now types.Type) {
	for _, name := range names {
		oldMember, _, _ := types.LookupFieldOrMethod(old, true, nil, name)
		newMember, _, _ := types.LookupFieldOrMethod(now, true, nil, name)
		if oldMember != nil { // nil for an ambiguous promoted field
			c.compareObjects(path+"."+name, oldMember, newMember)
		}
	}
}

// fieldsAndPromoted returns the exported fields of a struct and of the structs that it embeds.
func fieldsAndPromoted(t types.Type, seen map[types.Type]bool) []string {
	if pointer, ok := t.Underlying().(*types.Pointer); ok {
		t = pointer.Elem()
	}
	all, ok := t.Underlying().(*types.Struct)
	if !ok || seen[all] {
		return nil
	}

	seen[all] = true
	names := exportedFields(all)
	for f := range all.Fields() {
		if f.Embedded() {
			names = append(names, fieldsAndPromoted(f.Type(), seen)...)
		}
	}
	return names
}
