// Package config reads and writes the user's contexts (named connection settings) and the choice of default ensemble.
// [Find] returns the [Dirs] whose methods access both. Contexts are stored in config.yaml in the user's configuration
// directory. The choice is a one-line file in the state directory.
//
// The package guarantees:
//
//   - Files are replaced atomically, and only their owner can read them.
//   - Editing a context preserves comments and order, and concurrent edits by several processes are not lost.
//   - A file that cannot be parsed is reported by name. It is never ignored.
//   - No secret is stored.
//
// Environment variables are read only through the function passed to Find.
package config
