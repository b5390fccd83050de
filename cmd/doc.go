// Package cmd (not for other programs) assembles zooctl's command tree from its subpackages. [Main] runs the
// program, and [Tree] returns the commands for documentation generators.
//
// Each command group has a package, such as znode, coord or work. The groups share package cli and never
// import each other. Each command is in a file named after its command path. Both Main and the interactive
// shell run commands through cli.App.Run.
//
// Constructing a command accesses no server, file or environment variable, so help and the generated
// documentation need none of them. Only package main calls os.Exit.
package cmd
