package target

import (
	"strings"

	"github.com/zooctl/zooctl/ops"
)

// RedactServers returns a connection string for use in a message. If it is invalid, the text before its last "@" is
// hidden, because that may be a password. A valid one can have "@" only in its chroot.
func RedactServers(text string) string {
	at := strings.LastIndexByte(text, '@')
	if at < 0 {
		return text
	}
	if _, _, err := ops.ParseServers(text); err == nil {
		return text
	}
	return "***" + text[at:]
}
