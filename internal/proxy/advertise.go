package proxy

import (
	"net"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/relay"
)

const configPath = "/zookeeper/config"

// tracksConfig reports whether r reads and watches the ensemble configuration. Clients such as Curator do
// this and then switch to the servers in the reply, which would bypass the proxy. A read without a watch does
// not count, because it may come from a tool that writes the member list back.
func tracksConfig(r *traffic.Request) bool {
	return r.Op == wire.OpGetData && r.Watch && r.Path == configPath
}

// advertisedAddresses returns the proxy addresses to give to clients that track the ensemble configuration.
// It returns nil in two cases in which clients must keep their original connection string:
//   - The proxy listens on a wildcard address, so it does not know which host name reaches it.
//   - The connection string has a chroot added for a test, which the client could lose by switching
//     addresses.
func advertisedAddresses(listeners Listeners, chroot string) []string {
	if chroot != "" || slices.ContainsFunc(listeners, func(l net.Listener) bool { return addressOf(l).IP.IsUnspecified() }) {
		return nil
	}
	return listeners.Addresses()
}

// replaceClientAddresses rewrites a configuration reply so that each member's client address points to the
// proxy. It removes the client addresses if the proxy advertises none.
func (p *Proxy) replaceClientAddresses(frame *relay.Reply) {
	d := wire.NewDecoder(frame.Body)
	lines := strings.Split(string(d.Bytes()), "\n")
	var stat wire.Stat
	if stat.Decode(&d); frame.Err != wire.CodeOK || d.Err() != nil {
		return
	}

	changed := false
	for i, line := range lines {
		member, client, ok := strings.Cut(line, ";")
		if !ok {
			continue
		}
		lines[i], changed = member, true
		if len(p.advertisedAddrs) == 0 {
			continue
		}

		server := slices.Index(p.cfg.Servers, client)
		if server < 0 { // the proxy knows this server by another name; any proxy port reaches the ensemble
			server = i % len(p.advertisedAddrs)
		}
		lines[i] += ";" + p.advertisedAddrs[server]
	}

	if config := strings.Join(lines, "\n"); changed {
		stat.DataLength = int32(len(config))
		frame.SetBody(stat.Append(wire.AppendString(nil, config)))
	}
}
