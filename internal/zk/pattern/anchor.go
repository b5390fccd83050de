package pattern

import (
	"path"
	"strings"

	"github.com/zooctl/zooctl/internal/zk/zpath"
)

// anchorMark encloses the literal part of an anchored pattern. No znode name contains it, and no absolute path begins
// with it.
const anchorMark = "\x00"

// Anchor returns a pattern for the absolute path text, in which the leading components that text shares with the znode
// dir are literal. It returns text itself unless those components have a special character.
//
// [Escape] cannot serve this purpose, because an escaped component also matches its own text, and because messages
// and state files need the original spelling. The functions of this package accept an anchored pattern. To display
// one, or to use it as the path of a znode, call [Plain].
func Anchor(text, dir string) string {
	for !zpath.Within(text, dir) {
		dir = path.Dir(dir)
	}
	if !HasMeta(dir) {
		return text
	}
	return anchorMark + dir + anchorMark + text[len(dir):]
}

// CutAnchor splits a pattern into the path at which it is anchored and the rest. The path is "" if there is no anchor.
func CutAnchor(text string) (dir, rest string) {
	marked, isAnchored := strings.CutPrefix(text, anchorMark)
	dir, rest, isComplete := strings.Cut(marked, anchorMark)
	if !isAnchored || !isComplete {
		return "", text
	}
	return dir, rest
}

// Plain returns the text that was passed to [Anchor]. It returns any other pattern unchanged.
func Plain(text string) string {
	dir, rest := CutAnchor(text)
	return dir + rest
}

// PlainAll applies [Plain] to a copy of texts.
func PlainAll(texts []string) []string {
	plain := make([]string, len(texts))
	for i, text := range texts {
		plain[i] = Plain(text)
	}
	return plain
}

// Root returns the path formed by the components of a pattern that precede the first special character.
func Root(text string) string {
	dir, rest := CutAnchor(text)
	if i := strings.IndexAny(rest, metaCharacters); i >= 0 {
		rest = rest[:max(strings.LastIndexByte(rest[:i], '/'), 0)]
		if dir+rest == "" {
			return "/"
		}
	}
	return dir + rest
}
