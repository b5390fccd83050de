package ops

import "errors"

// IsSettingsError reports whether a server has refused a session because of the client's TLS settings or
// identity. Such an error says nothing about the health of the server.
func IsSettingsError(err error) bool {
	return isPermanentConnectError(err) && !errors.Is(err, ErrNotZooKeeper)
}
