package repl

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOnlyZnodeNamesAreKeptFromLocalRemoval(t *testing.T) {
	for _, c := range []struct {
		words, system string // words are separated by commas
		rejected      bool
	}{
		{"ls", "grep x | xargs rm -r", true},
		{"zooctl,-z,h:1,ls,/a", "xargs -n 1 -I NAME mv NAME old", true},
		{"grep,-l,a|b,/", "xargs -0 sudo rmdir", true},
		{"ls", `sh -c 'while read n; do rm -r "$n"; done'`, true},
		{"find,/a,-exec,rm,-r,{},;", "", true},
		{"find,/a,--,sh,-c,rm $ZOOCTL_PATH", "", true},
		{"ls", `xargs sh -c 'rm "$@"' sh`, true},
		{"ls,-l", `sh -c 'while read -r size name; do rm "$name"; done'`, true},
		{"ls", `sh -c 'while read n; do rm -r cache/$n; rm -r $n; done'`, true},
		{"ls", `sh -c 'while read n; do rm -r "./var/cache/$n"; rm ~/logs/$n; done'`, false},
		{"ls", `sh -c 'while read n; do zooctl get /a/$n > $n.tmp && mv $n.tmp $n.json; done'`, false},
		{"find,/a,--,sh,-c,zooctl get $ZOOCTL_PATH > $tmp; rm $tmp", "", false},
		{"ls", "rm $(cat)", true},
		{"ls", "xargs -I{} mv {} {}.old", true},
		{"ls", "xargs -I{} rm -f cache/{}.json", false},
		{"ls", "xargs -I{} rm -r cache/{}", false},
		{"ls", "xargs -I{} rm -r ./{}", true},
		{"ls", "xargs -I{} rm -r /stage/{}", true},
		{"ls,/hosts", "xargs -I{} rm -r hosts/{}", true},
		{"ls,/hosts", "xargs -I{} rm -r /config/{}", true},
		{"ls", "xargs -I{} rm -r {}_old", true},
		{"ls", "xargs -I{} rm -f {}/{}.json", false},
		{"ls", "xargs -t zooctl rm", false},
		{"ls", "xargs /bin/rm", false},
		{"ls", "xargs echo rm", false},
		{"ls", "grep rm", false},
		{"get,/files", "xargs rm", false},
		{"set,/job,zooctl ls | xargs rm", "", false},
		{"find,/a,--,zooctl,rm,{}", "", false},
		{"lock,run,/l,--,rm,file", "", false},

		// A line that starts with "!" has no words.
		{"", "zooctl ls /a | xargs rm", false},
		{"", "rm -r $(zooctl ls /a)", false},
		{"", "zooctl find /a -- rmdir {}", false},
		{"", "for n in $(zooctl ls /a); do zooctl get /a/$n > $n; mv $n out/; done", false},
	} {
		err := checkLocalRemoval(strings.FieldsFunc(c.words, func(r rune) bool { return r == ',' }), c.system, "/stage")
		assert.Equal(t, c.rejected, err != nil, "whether %q with the system command %q is rejected; error: %v", c.words, c.system, err)
	}
}
