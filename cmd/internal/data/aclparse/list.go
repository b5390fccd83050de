package aclparse

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/digest"
	"github.com/zooctl/zooctl/ops"
)

// entrySeparatorRegexp captures the text between two entries on a line. x509 IDs also contain commas and spaces, so a
// separator must either precede a known scheme, or stand between permissions and any scheme.
var entrySeparatorRegexp = lazyregexp.New(`:[cdrwa]+([,;\s]+)\w+:|([,;\s]+)(?:` + knownSchemes + `):`)

const knownSchemes = "world|auth|digest|ip|sasl|x509|super"

// continuesName reports whether an apparent separator is inside a name, as in "digest:ada lovelace:HASH" or
// "x509:CN=client auth:r".
func continuesName(before, separator, after string) bool {
	scheme, id, _ := strings.Cut(before, ":")
	word, rest, _ := strings.Cut(after, ":")
	switch {
	case strings.Contains(id, ":"):
		return false
	case !slices.Contains(strings.Split(knownSchemes, "|"), word):
		return true // the apparent permissions are the beginning of the ID
	case separator == ",":
		return false
	case scheme == "digest":
		secret, _, _ := strings.Cut(rest, ":")
		return digest.IsHash(secret) || IsSecretReference(rest)
	}

	if end := strings.IndexAny(rest, ",; \t"); end >= 0 { // more entries follow
		rest = rest[:end]
	}
	return scheme == "x509" && rest != "" && strings.Trim(rest, "cdrwa") == ""
}

// Split splits a list of entries that are separated by newlines, commas, semicolons or spaces. It returns at
// least one element.
func Split(list string) []string {
	var all []string
	for line := range strings.Lines(list) {
		line = strings.TrimSpace(line)
		for from := 0; ; {
			at := entrySeparatorRegexp().FindStringSubmatchIndex(line[from:])
			if at == nil {
				break
			}

			start, end := from+max(at[2], at[4]), from+max(at[3], at[5]) // the group that did not match has index -1
			if continuesName(line[:start], line[start:end], line[end:]) {
				from = end
				continue
			}

			all = append(all, line[:start])
			line, from = line[end:], 0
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

		for i, text := range Split(list) {
			if i > 0 && !strings.Contains(text, ":") {
				return nil, errtext.New(ErrInvalidEntry, "invalid ACL: entry %d is not of the form SCHEME:ID:PERMISSIONS", i+1)
			}

			e, err := parsePrintedEntry(text, passwords, warn)
			if err != nil {
				return nil, err
			}
			if warning := TypoWarning(e, text); warning != "" {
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

// parsePrintedEntry is like [ParseAndHash] for an entry that may have been copied from "zooctl acl get", and
// so ends with its permissions. Permissions that could be part of an IPv6 address are accepted with a warning.
//
// It rejects digest:USER:x, the redacted form that servers send to clients without the admin permission.
// It also rejects a hash from a non-default digestAlg setting, because a base64 password looks the same and
// would be stored in plain text.
func parsePrintedEntry(text string, passwords PasswordFunc, warn func(string)) (wire.ACL, error) {
	if _, err := ops.ParseACL(text); err != nil {
		e, err := ops.ParseFormattedACL(text)
		if err == nil {
			warn(fmt.Sprintf("%s grants the permissions %q to the address %s; if they are part of the address, write %[1]s:cdrwa", text, ops.FormatPerms(e.Perms), e.ID))
		}
		return e, err
	}

	e, err := ParseAndHash(text, passwords)
	if _, isPassword := errors.AsType[*PasswordError](err); !isPassword || !hasPerms(e, text) {
		return e, err
	}
	if user, secret, _ := strings.Cut(e.ID, ":"); secret == "x" {
		return e, fmt.Errorf("digest:%[1]s:x has no password hash, because the servers replace it with x for clients without the admin permission: read the ACL with that permission, or use digest:%[1]s:@FILE", user)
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
				return "", fmt.Errorf("the input lists the ACLs of two znodes, %s and %s: specify the entries of one znode", znode, path)
			}
			znode, line = path, entry
		}
		entries.WriteString(line)
	}
	return entries.String(), nil
}
