package ci_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// The plugin's README is the wheel's description. PyPI cannot resolve a relative link, and an upload cannot be edited.
func TestLinksInTheWheelDescriptionAreAbsolute(t *testing.T) {
	for _, link := range findAll(t, root+"localcluster/python/README.md", `\]\(([^)#]+)`) {
		assert.Regexp(t, `^https://`, link, "link in the README of the pytest plugin")

		if file, ok := strings.CutPrefix(link, "https://github.com/zooctl/zooctl/blob/main/"); ok {
			assert.FileExists(t, root+file, "target of the link %s", link)
		}
	}
}
