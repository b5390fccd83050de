// Package transcript verifies the terminal transcripts in a Markdown page. It types their commands into bash
// on a pseudo-terminal and compares the output. Each page gets its own home directory and ensemble.
//
// A transcript is a fenced code block that has the language "console" or contains a line starting with "$ ".
// Text after "$ ", "> ", the prompt of zooctl's shell or "[y/N] " is input, and so is ^C. A command must
// succeed unless "echo $?" follows it. A block that ends in zooctl's shell without "exit" leaves the shell
// open, for later blocks and other terminals.
//
// Times, durations, IDs and addresses match any value of the same kind. "…" matches any text or, alone on a
// line, any number of lines. The amount of whitespace between words is ignored.
//
// HTML comments before a block control how it runs:
//
//	<!-- not run: REASON -->    skip the block
//	<!-- varies: REGEXP -->     matching text may differ between runs
//	<!-- terminal: 2 -->        use that terminal; the block may start with output or ^C
//	<!-- keeps running -->      do not wait for the last command to exit
//	<!-- file: NAME -->         write the block to an executable file instead of running it
//	<!-- setup: SCRIPT -->      run SCRIPT in bash first
//
// In a setup script, $REPOSITORY is the repository root, and "stub FILE [LINE]" writes a one-line shell
// script.
package transcript
