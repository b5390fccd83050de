package spec

import (
	"math"
	"slices"
)

// Kind is the type of an argument or flag value. It determines how the value is parsed and completed.
type Kind byte

// Each value is the letter that encodes the kind in annotations.
const (
	Word     Kind = 'w' // plain text; the command's ValidArgsFunction may complete it
	Znode    Kind = 'z'
	Pattern  Kind = 'p' // a znode, or a pattern with "*"
	File     Kind = 'f' // a local file or directory
	Location Kind = 'l' // a subtree of any ensemble or data directory, or a local file or directory
	Source   Kind = 's' // like Location, but a path without a prefix is a local file or directory
)

// IsZnode reports whether k always names znodes.
func (k Kind) IsZnode() bool { return k == Znode || k == Pattern }

// Arg declares a positional argument. A bare [Kind] is shorthand for a required argument that does not
// repeat.
type Arg struct {
	Kind              Kind
	Optional, Repeats bool
}

// Optional declares an argument of kind k that may be omitted.
func (k Kind) Optional() Arg { return Arg{Kind: k, Optional: true} }

// OneOrMore declares a required argument of kind k that may be repeated.
func (k Kind) OneOrMore() Arg { return Arg{Kind: k, Repeats: true} }

// ZeroOrMore declares an optional argument of kind k that may be repeated.
func (k Kind) ZeroOrMore() Arg { return Arg{Kind: k, Optional: true, Repeats: true} }

func (k Kind) addTo(c *Command) { Arg{Kind: k}.addTo(c) }

func (a Arg) addTo(c *Command) { c.Args = append(c.Args, a) }

// KindAt returns the kind of the argument with index n.
func (c Command) KindAt(n int) Kind {
	for i, arg := range c.Args {
		if i == n || arg.Repeats {
			return arg.Kind
		}
	}
	return Word
}

// ArgRange returns the minimum and maximum argument count, excluding the child command of a [Program].
func (c Command) ArgRange() (least, most int) {
	most = len(c.Args)
	for _, arg := range c.Args {
		if !arg.Optional {
			least++
		}
		if arg.Repeats {
			most = math.MaxInt
		}
	}
	return least, most
}

// Takes reports whether the command has an argument of the given kind.
func (c Command) Takes(kind Kind) bool {
	return slices.ContainsFunc(c.Args, func(arg Arg) bool { return arg.Kind == kind })
}
