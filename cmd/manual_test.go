package cmd

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// manualPages returns the text of each page by the name of its file.
func manualPages(t *testing.T) map[string]string {
	t.Helper()
	top, _ := filepath.Glob("../*.md")
	docs, _ := filepath.Glob("../docs/*.md")
	if len(docs) == 0 {
		t.Fatal("there are no pages")
	}
	pages := make(map[string]string)
	for _, file := range append(top, docs...) {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		pages[file] = string(text)
	}
	return pages
}

func TestManualLinksHaveTargets(t *testing.T) {
	t.Parallel()
	pages := manualPages(t)
	link := regexp.MustCompile(`\]\(([\w./-]*)(?:#([\w-]+))?\)`)
	for file, text := range pages {
		for _, m := range link.FindAllStringSubmatch(text, -1) {
			target := file
			if m[1] != "" {
				target = filepath.Join(filepath.Dir(file), m[1])
			}
			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s: %v", file, err)
			} else if m[2] != "" && !hasAnchor(pages[target], m[2]) {
				t.Errorf("%s: %s has no heading #%s", file, target, m[2])
			}
		}
	}
}

func TestManualListsEveryPage(t *testing.T) {
	t.Parallel()
	pages := manualPages(t)
	const index = "../docs/README.md"
	for file := range pages {
		if name, inDocs := strings.CutPrefix(file, "../docs/"); inDocs && file != index && !strings.Contains(pages[index], "]("+name+")") {
			t.Errorf("%s has no link to %s", index, name)
		}
	}
}

func hasAnchor(page, anchor string) bool {
	punctuation := regexp.MustCompile(`[^\w -]`)
	for _, m := range regexp.MustCompile(`(?m)^#+ (.*)`).FindAllStringSubmatch(page, -1) {
		words := punctuation.ReplaceAllString(strings.ToLower(m[1]), "")
		if strings.ReplaceAll(words, " ", "-") == anchor {
			return true
		}
	}
	return false
}

func TestManualUsesFlagsThatExist(t *testing.T) {
	t.Parallel()
	call := regexp.MustCompile("(?m)(?:^|`|\\$ )zooctl ([a-z][^`#|;&(\n]*)")
	flag := regexp.MustCompile(` --([a-z][a-z-]*)`)
	root := Tree()
	for file, text := range manualPages(t) {
		for _, m := range call.FindAllStringSubmatch(text, -1) {
			line, _, _ := strings.Cut(m[1], " -- ")
			c, _, _ := root.Find(strings.Fields(line))
			if c == root {
				continue // a sentence about zooctl
			}
			for _, name := range flag.FindAllStringSubmatch(line, -1) {
				if c.Flag(name[1]) == nil && name[1] != "help" {
					t.Errorf("%s: %s has no --%s", file, c.CommandPath(), name[1])
				}
			}
		}
	}
}
