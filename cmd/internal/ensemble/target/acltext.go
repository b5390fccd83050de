package target

import (
	"encoding/base64"

	"github.com/zooctl/zooctl/internal/lazyregexp"
)

// entryStart is the comma between two entries. Ids of certificates contain commas, too.
var entryStart = lazyregexp.New(`,(world|auth|digest|ip|sasl|x509|super):`)

// SplitACL splits a list of entries as zkCli.sh takes it.
func SplitACL(list string) []string {
	var all []string
	for {
		at := entryStart().FindStringIndex(list)
		if at == nil {
			return append(all, list)
		}
		all = append(all, list[:at[0]])
		list = list[at[0]+1:]
	}
}

// IsHash reports whether the part of a digest id after the user is the hash of a password.
func IsHash(secret string) bool {
	hash, err := base64.StdEncoding.DecodeString(secret)
	return err == nil && len(hash) == 20 // SHA-1
}
