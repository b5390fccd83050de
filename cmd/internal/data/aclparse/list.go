package aclparse

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/ops/wire"
)

// entrySeparatorRegexp captures the text between two entries on a line. x509 IDs also contain commas and spaces, so a
// separator must either precede a known scheme, or stand between permissions and any scheme.
var entrySeparatorRegexp = lazyregexp.New(`:[cdrwa]+([,;\s]+)\w+:|([,;\s]+)(?:world|auth|digest|ip|sasl|x509|super):`)

// Split splits a list of entries that are separated by newlines, commas, semicolons or spaces. It returns at
// least one element.
func Split(list string) []string {
	var all []string
	for line := range strings.Lines(list) {
		line = strings.TrimSpace(line)
		for at := entrySeparatorRegexp().FindStringSubmatchIndex(line); at != nil; at = entrySeparatorRegexp().FindStringSubmatchIndex(line) {
			start, end := max(at[2], at[4]), max(at[3], at[5]) // the group that did not match has index -1
			all = append(all, line[:start])
			line = line[end:]
		}
		if line != "" {
			all = append(all, line)
		}
	}
	if len(all) == 0 {
		return []string{""}
	}
	return all
}

// ParseLists parses command-line arguments that each hold one or more entries. An argument may be the output
// of "zooctl acl get". It calls warn for valid entries that probably contain a typo.
func ParseLists(lists []string, passwords PasswordFunc, warn func(string)) ([]wire.ACL, error) {
	var entries []wire.ACL
	for _, list := range lists {
		list, err := withoutPathColumn(list)
		if err != nil {
			return nil, err
		}
		for _, text := range Split(list) {
			e, err := parsePrintedEntry(text, passwords)
			if err != nil {
				return nil, err
			}
			if warning := TypoWarning(e); warning != "" {
				warn(warning)
			}
			entries = append(entries, e)
		}
	}
	return entries, CheckGrants(entries)
}

// CheckGrants rejects a non-empty list in which no entry grants anything. An unset shell variable in place of
// the permissions produces such a list.
func CheckGrants(entries []wire.ACL) error {
	if len(entries) == 0 || slices.ContainsFunc(entries, func(e wire.ACL) bool { return e.Perms != 0 }) {
		return nil
	}
	return errtext.New(ErrInvalidEntry, "invalid ACL: no entry grants a permission: add letters from cdrwa after the last colon")
}

// parsePrintedEntry is like [ParseAndHash] for an entry that may have been copied from "zooctl acl get". It
// returns a specific error for digest:USER:x, the redacted form that servers send to clients without the
// admin permission.
//
// Hashes from a non-default digestAlg setting are rejected. A base64 password looks the same and would be
// stored in plain text.
func parsePrintedEntry(text string, passwords PasswordFunc) (wire.ACL, error) {
	e, err := ParseAndHash(text, passwords)
	if _, isPassword := errors.AsType[*PasswordError](err); !isPassword || !hasPerms(e, text) {
		return e, err
	}
	if user, secret, _ := strings.Cut(e.ID, ":"); secret == "x" {
		return e, fmt.Errorf("digest:%[1]s:x is a hash that the servers have hidden: read the ACL with the admin permission, or use digest:%[1]s:@FILE", user)
	}
	return e, err
}

// withoutPathColumn removes the path that precedes each entry when ACLs are printed for a glob or a subtree.
func withoutPathColumn(list string) (string, error) {
	var entries strings.Builder
	znode := ""
	for line := range strings.Lines(list) {
		if path, entry, ok := strings.Cut(line, "\t"); ok && strings.HasPrefix(path, "/") {
			if znode != "" && path != znode {
				return "", fmt.Errorf("the list has the ACLs of both %s and %s: specify the entries of one znode", znode, path)
			}
			znode, line = path, entry
		}
		entries.WriteString(line)
	}
	return entries.String(), nil
}
