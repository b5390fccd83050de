// Package safeguards tests what protects users from losing data: confirmation prompts, read-only contexts, dry runs,
// undo, warnings, and the behaviour of commands that race with other clients.
//
// The tests run commands in the test process, so that they can answer a prompt or act between two requests.
package safeguards
