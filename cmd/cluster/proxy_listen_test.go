package cluster

import (
	"strings"
	"testing"
)

func TestListenAddresses(t *testing.T) {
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
		if got, err := listenAddresses(text, 2); strings.Join(got, " ") != want || (err == nil) != (want != "") {
			t.Errorf("%q gives %q, %v; want %q", text, got, err, want)
		}
	}
}
