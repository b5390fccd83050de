package aclparse

import (
	"fmt"
	"strings"

	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

// Servers accept almost any text as a SASL or certificate name. Text that was meant as permissions, or as
// another entry, would therefore be stored as a user who does not exist.

var (
	// mistypedPermsRegexp matches a final field that is clearly an attempt to write permissions.
	mistypedPermsRegexp = lazyregexp.New(`(?i):(?:[\s,+|]*(?:all|full|none|read|write|create|delete|admin|ro|[cdrwax*-]))+[\s,;]*$`)
	// strayColonRegexp matches a colon that does not look like part of a URI or a distinguished name.
	strayColonRegexp = lazyregexp.New(`:[^=/]*$|:[cdrwa]+\W`)
	// joinedEntryRegexp matches permissions that are followed by a second entry.
	joinedEntryRegexp = lazyregexp.New(`:[cdrwa]+\W+(?:` + knownSchemes + `):`)
)

func hasMistypedPerms(e wire.ACL, text string) bool {
	if e.Scheme == "x509" && strings.HasSuffix(e.ID, ":admin") { // real certificates have names such as CN=system:admin
		return false
	}
	return (e.Scheme == "sasl" || e.Scheme == "x509") && !hasPerms(e, text) && mistypedPermsRegexp().MatchString(e.ID)
}

// TypoWarning returns a warning if a valid entry probably does not mean what the user intended, or "". The
// warning omits the doubtful text, which may be a password. text is the entry as it was typed.
func TypoWarning(e wire.ACL, text string) string {
	at := -1
	switch e.Scheme {
	case "sasl":
		at = strings.IndexAny(e.ID, ":,;| \t")
	case "x509":
		// If the entry ends with permissions, earlier colons belong to the name, as in CN=system:node:a1.
		if joinedEntryRegexp().MatchString(e.ID) || (!hasPerms(e, text) && strayColonRegexp().MatchString(e.ID)) {
			at = strings.IndexByte(e.ID, ':')
		}
	case "auth":
		id := strings.ToLower(strings.TrimPrefix(AuthID(text), ":"))
		if e.Perms == wire.PermAll && id != "all" && id != "cdrwa" && mistypedPermsRegexp().MatchString(":"+id) {
			return "this auth entry grants all permissions: to grant fewer, write two colons and letters from cdrwa, as in auth::r"
		}
	}

	if at < 0 {
		return ""
	}
	return fmt.Sprintf("warning: the ACL entry may have a typo, because its user name contains a separator; the text after '%s:%s' is read as part of the name, and the permissions are %q; the expected form is SCHEME:ID:PERMISSIONS",
		e.Scheme, e.ID[:at], ops.FormatPerms(e.Perms))
}
