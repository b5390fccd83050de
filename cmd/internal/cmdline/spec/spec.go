// Package spec declares what a command does, takes and returns. Help, completion, the check of arguments, the
// gate and the tests over all commands read the declaration:
//
//	Use:         "export PATH [FILE]",
//	Annotations: spec.Reads(spec.Znode, spec.File.Optional(), spec.Exits(exit.No, exit.CannotCreate)),
package spec

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/report/exit"
)

// Command is the declaration of a command.
type Command struct {
	Access     Access
	Args       []Arg
	Traits     Trait
	ExitCodes  []int    // in order
	Formats    []string // values of --output besides those of every command
	IfEmpty    string   // what an empty answer means
	WriteFlags []string // with AccessMayWrite: it writes only with one of these flags, if there are any
	Namesake   string   // the Unix tool whose flags it takes, too
	Topics     []string // of help, besides those that follow from its arguments and flags
}

// Access is what a command does to the ensemble.
type Access int

// A group of commands has AccessNone.
const (
	AccessNone     Access = iota
	AccessLocal           // opens no session
	AccessRead            // writes no znode
	AccessMayWrite        // some lines write, and go through the gate by themselves
	AccessWrite           // --read-only and protected contexts stop it before it starts
)

// Trait is a set of properties of a command.
type Trait uint

const (
	// Program takes "-- CMD [ARG…]" after its arguments, and checks their number itself.
	Program Trait = 1 << iota
	// Gated makes all its changes through the gate, which knows the ensembles that change, and what to ask.
	Gated
	// AsksItself asks before it writes to a protected context, with a question that shows what is written.
	AsksItself
	// NeverProtected may not run on a protected context, not even with --yes.
	NeverProtected
	// OnlyHolds changes nothing beyond its own run. It leaves no mark, so that 'lock run -- zooctl undo' works.
	OnlyHolds
	// ChangesFiles replaces or deletes local files.
	ChangesFiles
	// walks has the flag of [RateFlag].
	walks
	// FiniteStream prints a stream that ends by itself, so that a pager may show it.
	FiniteStream
	// Evaluated prints an answer for `eval "$(…)"`. That ignores the exit status, so a failure prints "(exit N)".
	Evaluated
	// NegativeNumbers takes arguments such as -1, which are no flags.
	NegativeNumbers
	// ReadsInput takes "-" for stdin.
	ReadsInput
	// ShellOnly exists only in the shell, whose state it works on.
	ShellOnly
	// Group has only subcommands.
	Group
	// NamesNewZnodes takes paths that do not exist yet, so a "*" in one is part of a name.
	NamesNewZnodes
	// CreatesNothing writes only where its znode exists, and may succeed where it does not.
	CreatesNothing
	// Everyday is described on the first page of help, which only names the other commands.
	Everyday
	// Creates makes the znode that it names, and gets the hint for one that exists.
	Creates
	// Deletes removes the znodes that it names, and gets the hints for one that has children or comes back.
	Deletes
	// ChecksVersion changes the znodes that it names only at a version, and gets the hint for another version.
	ChecksVersion
	// Watches reports the changes of its znodes without end, so that removewatches ends it in the background of a shell.
	Watches
	// WritesLastArgument writes the file or folder that its last argument names, and cannot write stdout in its place.
	WritesLastArgument
)

// Option is a part of a declaration: a [Kind] or an [Arg] for each argument in order, a [Trait], or the
// result of a function such as [Exits].
type Option interface{ addTo(*Command) }

type option func(*Command)

func (o option) addTo(c *Command) { o(c) }

func (t Trait) addTo(c *Command) {
	c.Traits |= t
	if t&Program != 0 {
		c.ExitCodes = append(c.ExitCodes, exit.CannotRun, exit.NoProgram)
	}
}

// Exits adds exit codes to those that follow from the access.
func Exits(codes ...int) Option {
	return option(func(c *Command) { c.ExitCodes = append(c.ExitCodes, codes...) })
}

// ExitsLikeAnyCommand is for a command that runs other lines of zooctl.
func ExitsLikeAnyCommand() Option {
	return Exits(exit.No, exit.BadData, exit.NotFound, exit.Unavailable, exit.CannotCreate, exit.OutcomeUnknown,
		exit.NotNow, exit.NotAuthorized, exit.Lost)
}

// Formats adds values of --output.
func Formats(formats ...string) Option {
	return option(func(c *Command) { c.Formats = append(c.Formats, formats...) })
}

// IfEmpty is what a terminal shows instead of a list without rows.
func IfEmpty(meaning string) Option {
	return option(func(c *Command) { c.IfEmpty = meaning })
}

// Like makes a command take the flags of a Unix tool, as package namesake translates them.
func Like(tool string) Option {
	return option(func(c *Command) { c.Namesake = tool })
}

// Topic makes the help of a command refer to a topic.
func Topic(name string) Option {
	return option(func(c *Command) { c.Topics = append(c.Topics, name) })
}

// WritesWith names the flags without which a command of [MayWrite] only reads.
func WritesWith(flags ...string) Option {
	return option(func(c *Command) { c.WriteFlags = append(c.WriteFlags, flags...) })
}

// Parent declares a group of commands, which takes only [Topic] and [Everyday].
func Parent(options ...Option) map[string]string { return declare(AccessNone, options) }

// Local declares a command that opens no ZooKeeper session.
func Local(options ...Option) map[string]string { return declare(AccessLocal, options) }

// LocalCluster is [Local] with the exit codes of commands about local clusters.
func LocalCluster(options ...Option) map[string]string {
	return Local(append(options, Exits(exit.BadData, exit.NotFound, exit.Unavailable, exit.CannotCreate, exit.NotNow, exit.NotAuthorized))...)
}

// Reads declares a command that writes no znode.
func Reads(options ...Option) map[string]string { return declare(AccessRead, options) }

// MayWrite declares a command that writes znodes only with some arguments or flags.
func MayWrite(options ...Option) map[string]string { return declare(AccessMayWrite, options) }

// Writes declares a command that writes znodes.
func Writes(options ...Option) map[string]string { return declare(AccessWrite, options) }

func declare(access Access, options []Option) map[string]string {
	c := Command{Access: access, ExitCodes: append(make([]int, 0, len(exit.Meanings)), exit.OK, exit.Usage, exit.Internal, exit.Signal)}
	if access >= AccessRead {
		c.ExitCodes = append(c.ExitCodes, exit.NotFound, exit.Unavailable, exit.NotNow, exit.NotAuthorized, exit.Lost)
	}
	if access >= AccessMayWrite {
		c.ExitCodes = append(c.ExitCodes, exit.BadData, exit.OutcomeUnknown)
	}
	for _, o := range options {
		o.addTo(&c)
	}
	return c.Annotations()
}

// Add adds to the declaration of cmd. It is for functions that complete several commands.
func Add(cmd *cobra.Command, options ...Option) {
	c := Of(cmd)
	for _, o := range options {
		o.addTo(&c)
	}
	cmd.Annotations = c.Annotations()
}

// OnlyReads reports whether the parsed line of cmd writes no znode, changes no file and runs no program.
func OnlyReads(cmd *cobra.Command) bool {
	c := Of(cmd)
	switch {
	case cmd.ArgsLenAtDash() >= 0, c.Traits&ChangesFiles != 0:
		return false
	case len(c.WriteFlags) > 0:
		return !slices.ContainsFunc(c.WriteFlags, cmd.Flags().Changed)
	}
	return c.Access == AccessRead
}
