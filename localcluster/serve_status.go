package localcluster

import (
	"context"
	"fmt"

	"github.com/zooctl/zooctl/localcluster/server/zoocfg"
)

// Running is the state of a running server.
type Running struct {
	Address string `json:"address"` // for clients
	Host    string `json:"-"`
	Port    int    `json:"-"`
	Mode    string `json:"mode"` // leader, follower, observer or standalone; "" if it does not serve
	Version string `json:"version,omitempty"`
	Zxid    string `json:"zxid,omitempty"`
}

// ServerStatus returns the state of the server that the configuration in o describes, an embedded one or
// Apache ZooKeeper. If it cannot be reached, the error is ErrNotRunning.
func ServerStatus(ctx context.Context, o ServeOptions) (Running, error) {
	text, err := readSmall(o.Config)
	if err != nil {
		return Running{}, fileError(err)
	}
	zoo, _, err := zoocfg.Parse(zoocfg.Input{Name: o.Config, Text: text, ID: o.ID, Read: readSmall})
	if err != nil {
		return Running{}, fmt.Errorf("%w: %w", ErrConfig, err)
	}
	if zoo.Client == nil {
		return Running{}, fmt.Errorf("%w: clientPort is not set, and the status of a server is read without TLS", ErrConfig)
	}
	r := Running{Host: zoo.Client.Host, Port: zoo.Client.Port}
	switch r.Host {
	case "", "0.0.0.0", "::":
		r.Host = "localhost"
	}
	r.Address = joined(r.Host, r.Port)
	says, err := ask(ctx, r.Address)
	if err != nil {
		return r, fmt.Errorf("%w: %s", ErrNotRunning, r.Address)
	}
	r.Mode = says.mode
	r.Version = says.version
	r.Zxid = says.zxid
	return r, nil
}
