// Package compat (not for other programs) tests backward compatibility with earlier releases. It covers Go programs
// that import a release's packages, scripts that use its commands, test suites that use its fixtures, the data that
// it stored, and running it alongside the current build on one ensemble. 'make compat' runs the tests.
//
// A release's scripts, help, manual and executable come from the git history. testdata/released contains each
// release's data and the newest release's API, both written by record.sh, and the lists of intentional
// changes. The idioms directory contains typical user commands. Add a case there when a regression escapes
// the tests.
//
// # Inputs and variants
//
// TestBehaviour runs the release's test scripts, help examples and transcripts, and the idioms. Each input runs
// in its own network namespace, so it can reach only its own servers. Individual commands also run in variants:
//
//   - with unusual or missing names, empty or multiline values, and zeros;
//   - with a context (a saved connection);
//   - with stdout connected to a file or a terminal;
//   - with a lost reply or session at each write.
//
// 'make compat' runs all idioms and a fixed sample of the other inputs and variants. An idiom with the comment
// "# always: on a terminal" runs its terminal variant even if the sample omits that variant.
//
// # What counts as a difference
//
// Besides changed results, TestBehaviour reports stderr output from a command that used to succeed silently, and
// a request count that more than doubles. Commands that poll, sleep or run alongside background jobs are exempt
// from these two checks.
//
// TestBehaviour ignores message wording, terminal output, help, times, IDs and the output of background jobs. It
// reports a difference only if the difference persists for ten runs of the input while the old release's result
// stays the same. Intermittent failures are left to the other tests.
//
// # Shards
//
// 'make compat-all' runs all inputs and variants as three shards in turn, and 'make compat-all-2' runs only the
// second shard. Each input belongs to exactly one shard, chosen by a hash of its name.
//
// The first shard also checks that every entry of changes.txt is used. It therefore gets all idioms, all new and
// changed scripts, and every input that an entry selects with "input:". If only an input of another shard shows
// a change, name that input in the entry, or add an idiom.
package compat
