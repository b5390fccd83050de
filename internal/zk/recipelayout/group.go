package recipelayout

import "strings"

// IsPartyMember reports whether name is that of a member of kazoo's Party, which has its id in the value.
func IsPartyMember(name string) bool { return strings.HasSuffix(name, "__party__") }

// MemberID returns the id in the name of a member of a group. kazoo's ShallowParty puts a UUID before it.
func MemberID(name string) string {
	if random, id, _ := strings.Cut(name, "-"); id != "" && IsHex(random) {
		return id
	}
	return name
}
