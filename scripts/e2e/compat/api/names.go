package main

import (
	"go/types"
	"slices"
	"strings"
)

// listNames returns a sorted line for each exported name, field and method.
func listNames(packages []loadedPackage) ([]byte, error) {
	var all []string
	for _, pkg := range packages {
		for _, o := range exportedObjects(pkg.Package) {
			name := pkg.dir + "." + o.Name()
			all = append(all, name)
			if _, ok := o.(*types.TypeName); !ok {
				continue
			}
			for _, member := range slices.Concat(exportedFields(o.Type()), exportedMethods(o.Type())) {
				all = append(all, name+"."+member)
			}
		}
	}

	slices.Sort(all)
	return []byte(strings.Join(all, "\n") + "\n"), nil
}

func exportedFields(t types.Type) (names []string) {
	if all, ok := t.Underlying().(*types.Struct); ok {
		for f := range all.Fields() {
			if f.Exported() {
				names = append(names, f.Name())
			}
		}
	}
	return names
}

func exportedMethods(t types.Type) (names []string) {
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
