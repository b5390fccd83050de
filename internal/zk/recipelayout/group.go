package recipelayout

import "strings"

// IsPartyMember reports whether name belongs to a member of kazoo's Party, which stores the member ID in the
// value.
func IsPartyMember(name string) bool { return strings.HasSuffix(name, "__party__") }

// MemberID returns the ID in a group member's znode name, without the UUID prefix that kazoo's ShallowParty
// adds.
func MemberID(name string) string {
	if random, id, _ := strings.Cut(name, "-"); id != "" && IsHexUUID(random) {
		return id
	}
	return name
}
