// Package spec declares a command's arguments, access level and exit codes. Help, completion, argument
// validation, the write safeguards and the cross-command tests all read the same declaration:
//
//	Use:         "export PATH [FILE]",
//	Annotations: spec.Reads(spec.Znode, spec.File.Optional(), spec.ExitCodes(exit.No, exit.CannotCreate)),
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
	ExitCodes  []int    // in ascending order
	Formats    []string // additional --output formats
	IfEmpty    string   // message shown for an empty result
	WriteFlags []string // for AccessMayWrite: if set, the command writes only with one of these flags
	Namesake   string   // the Unix tool whose flags the command also accepts
	Topics     []string // help topics beyond those implied by the arguments and flags
}

// Access states whether a command reads or writes znodes.
type Access int

// Access levels. AccessNone is for a command that only groups subcommands.
const (
	AccessNone     Access = iota
	AccessLocal           // opens no session
	AccessRead            // writes no znode
	AccessMayWrite        // writes in some invocations, and then checks the safeguards itself
	AccessWrite           // --read-only and protected contexts stop it before it starts
)

// Trait is a set of properties of a command.
type Trait uint

const (
	// Program marks a command that accepts "-- CMD [ARG…]" and checks its own argument count.
	Program Trait = 1 << iota
	// UsesMutationPipeline marks a command that makes all changes through package mutation, which applies the safeguards of
	// each affected ensemble and asks for confirmation.
	UsesMutationPipeline
	// OwnConfirmation marks a command with its own confirmation prompt for protected contexts, which shows the
	// pending writes.
	OwnConfirmation
	// NeverProtected marks a command that may not run on a protected context, even with --yes.
	NeverProtected
	// TemporaryWritesOnly marks a command whose changes last only while it runs, such as holding a lock. It
	// is not recorded in the undo journal, so that 'lock run -- zooctl undo' works.
	TemporaryWritesOnly
	// ChangesFiles marks a command that replaces or deletes local files.
	ChangesFiles
	// rateLimited marks a command that was passed to [RateFlag].
	rateLimited
	// FiniteStream marks a command whose streamed output is finite and may therefore be paged.
	FiniteStream
	// OutputForEval marks a command whose output is meant for `eval "$(…)"`. That construct discards the exit
	// code, so on failure the command prints "(exit N)".
	OutputForEval
	// ExportsCluster marks a command whose text output is shell code that selects the cluster in its argument.
	ExportsCluster
	// NegativeNumbers marks a command for which words such as -1 are arguments, not flags.
	NegativeNumbers
	// ReadsInput marks a command that accepts "-" for stdin.
	ReadsInput
	// ShellOnly marks a command that operates on shell state and exists only in the shell.
	ShellOnly
	// Group marks a command that only has subcommands.
	Group
	// NamesNewZnodes marks a command whose paths do not exist yet, so a "*" in them is literal.
	NamesNewZnodes
	// CreatesNothing marks a write command that never creates its znode, and may succeed if the znode is
	// missing.
	CreatesNothing
	// ImpliesRun marks a group for which "GROUP /PATH -- CMD" is short for "GROUP run /PATH -- CMD".
	ImpliesRun
	// Creates marks a command that creates its znode. It enables the hint for an existing znode.
	Creates
	// Deletes marks a command that deletes its znodes. It enables the hints for a non-empty or recreated
	// znode.
	Deletes
	// ChecksVersion marks a command that writes conditionally on a znode version. It enables the hint for a
	// version mismatch.
	ChecksVersion
	// Watches marks a command that prints changes indefinitely. If it runs as a shell job, removewatches
	// stops it.
	Watches
	// WritesLastArgument marks a command whose last argument is an output file or directory that cannot be
	// "-" (stdout).
	WritesLastArgument
)

// Option is a part of a declaration: a [Kind] or an [Arg] for each argument in order, a [Trait], or the
// result of a function such as [ExitCodes].
type Option interface{ addTo(*Command) }

type option func(*Command)

func (o option) addTo(c *Command) { o(c) }

func (t Trait) addTo(c *Command) {
	c.Traits |= t
	if t&Program != 0 {
		c.ExitCodes = append(c.ExitCodes, exit.CannotRun, exit.NoProgram)
	}
}

// ExitCodes adds exit codes to those implied by the access level.
func ExitCodes(codes ...int) Option {
	return option(func(c *Command) { c.ExitCodes = append(c.ExitCodes, codes...) })
}

// ExitsLikeAnyCommand adds the exit codes for a command that runs other zooctl commands.
func ExitsLikeAnyCommand() Option {
	return ExitCodes(exit.No, exit.BadData, exit.NotFound, exit.Unavailable, exit.CannotCreate, exit.OutcomeUnknown,
		exit.NotNow, exit.NotAuthorized, exit.Lost)
}

// Formats declares additional --output formats that the command supports.
func Formats(formats ...string) Option {
	return option(func(c *Command) { c.Formats = append(c.Formats, formats...) })
}

// IfEmpty sets the message that a terminal shows for an empty result.
func IfEmpty(meaning string) Option {
	return option(func(c *Command) { c.IfEmpty = meaning })
}

// LikeUnixTool makes a command accept the flags of a Unix tool, as translated by package unixcompat.
func LikeUnixTool(tool string) Option {
	return option(func(c *Command) { c.Namesake = tool })
}

// HelpTopic makes the help of a command refer to a topic.
func HelpTopic(name string) Option {
	return option(func(c *Command) { c.Topics = append(c.Topics, name) })
}

// WritesWith lists the flags that make a [MayWrite] command write. Without them it only reads.
func WritesWith(flags ...string) Option {
	return option(func(c *Command) { c.WriteFlags = append(c.WriteFlags, flags...) })
}

// Parent declares a command that only groups subcommands. The only valid options are [HelpTopic] and
// [ImpliesRun].
func Parent(options ...Option) map[string]string { return declare(AccessNone, options) }

// Local declares a command that opens no ZooKeeper session.
func Local(options ...Option) map[string]string { return declare(AccessLocal, options) }

// LocalCluster is like [Local], but adds the exit codes of commands that manage local clusters.
func LocalCluster(options ...Option) map[string]string {
	return Local(append(options, ExitCodes(exit.BadData, exit.NotFound, exit.Unavailable, exit.CannotCreate, exit.NotNow, exit.NotAuthorized))...)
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

// Add extends cmd's declaration. It is for helper functions that configure several commands.
func Add(cmd *cobra.Command, options ...Option) {
	c := Of(cmd)
	for _, o := range options {
		o.addTo(&c)
	}
	cmd.Annotations = c.Annotations()
}

// OnlyReads reports whether this invocation of cmd writes no znode, changes no file and runs no program. Call
// it after flag parsing.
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
