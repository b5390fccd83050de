// Package cmd puts the program together: it makes the tree of commands from the packages below it
// and runs the line that the program was started with.
//
// Each group of commands has a package, such as znode, coord or work. The groups share package cli and never
// import each other. A command has a file of its own, named by its path. The command line and the shell both
// run commands through cli.App.Run.
//
// Constructing a command touches nothing, neither a server nor a file nor the environment, so that
// help and the generated documents need none of them. Only package main exits.
package cmd
