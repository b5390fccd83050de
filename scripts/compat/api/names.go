package main

import (
	"go/types"
	"slices"
	"strings"
)

// names returns a sorted line for each exported name, field and method.
func names(packages []loadedPackage) ([]byte, error) {
	var all []string
	for _, pkg := range packages {
		for _, o := range exported(pkg.Package) {
			name := pkg.dir + "." + o.Name()
			all = append(all, name)
			if _, ok := o.(*types.TypeName); !ok {
				continue
			}
			for _, member := range slices.Concat(fields(o.Type()), methods(o.Type())) {
				all = append(all, name+"."+member)
			}
		}
	}
	slices.Sort(all)
	return []byte(strings.Join(all, "\n") + "\n"), nil
}

func fields(t types.Type) (names []string) {
	if all, ok := t.Underlying().(*types.Struct); ok {
		for f := range all.Fields() {
			if f.Exported() {
				names = append(names, f.Name())
			}
		}
	}
	return names
}

func methods(t types.Type) (names []string) {
	if !types.IsInterface(t) {
		t = types.NewPointer(t)
	}
	for m := range types.NewMethodSet(t).Methods() {
		if m.Obj().Exported() {
			names = append(names, m.Obj().Name())
		}
	}
	return names
}
