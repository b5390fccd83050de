package cluster

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestProxyGetsOneListenAddressPerServer(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"":              "127.0.0.1:0 127.0.0.1:0",
		"2182":          "127.0.0.1:2182 127.0.0.1:2183",
		":2182":         "127.0.0.1:2182 127.0.0.1:2183",
		"[::1]:7":       "[::1]:7 [::1]:8",
		"0.0.0.0":       "0.0.0.0:0 0.0.0.0:0",
		"9,localhost:5": "127.0.0.1:9 localhost:5",
		"65535":         "", "1,2,3": "", "1,": "", "host": "", "-1": "", "a:b": "",
	} {
		got, err := listenAddresses(text, 2)
		assert.Equal(t, want, strings.Join(got, " "), "listenAddresses(%q)", text)
		assert.Equal(t, want == "", err != nil, "whether %q is rejected: %v", text, err)
	}
}
