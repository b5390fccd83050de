package target

import (
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/data/aclparse"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/internal/zk/digest"
)

var (
	// authFlagPattern matches the values of --auth and --super, even in a line that cannot be tokenized. It accepts
	// a space instead of the colon after the scheme, as zkCli.sh users tend to type.
	authFlagPattern = lazyregexp.New(`--(?:auth|super)(?:=|\s+)((?:(?:digest|sasl)\s+[^\s/:]+:)?\S+)`)
	// addauthPattern matches the addauth command of zkCli.sh and similar tools, which takes a secret as an
	// argument.
	addauthPattern = lazyregexp.New(`(?i)\badd_?auth\b`)
	// addauthArgsPattern matches the arguments of addauth, even after an alias or a mistyped command name.
	addauthArgsPattern = lazyregexp.New(`(?i)\sdigest\s+([^\s/:@]+:)[^\s/]`)
	// identityPattern captures the three parts of SCHEME:USER:PASSWORD, alone or in an ACL entry. If the password
	// contains spaces, only its first word is captured.
	identityPattern = lazyregexp.New(`(?i)\b(digest|sasl|super|auth):([^\s:,]+):(\S+)`)
	// namedPasswordPattern finds the value of a flag, variable, Java property, JSON key, XML element or znode whose name
	// ends with "password", a short form of it, or "api_key".
	namedPasswordPattern = lazyregexp.New(`(?i)(?:` + passwordName + `\s*[=:>]\s*|--[\w-]*password\s+|\b(?:set|create)\s(?:.*[/\s])?[\w.-]*?` + passwordName + `\s+)(\S+)`)
	// searchCommandPattern matches grep and find commands. In these, a path after "password=" is not a secret, as in: grep
	// password= /app
	searchCommandPattern = lazyregexp.New(`^\s*(?:zooctl\s+)?(?:grep|find)\s[^;&|]*$`)
	// urlPasswordPattern matches USER:PASSWORD@HOST in a URL, or where a connection string is expected.
	urlPasswordPattern = lazyregexp.New(`://[^\s/:@]*:[^\s@]+@|(?:\b(?:use|connect|cp|mv|diff)\s(?:.*\s)?|-z\s*|-servers?[=\s]\s*)[\w.-]+:[^\s/:@]+@[\w\[]`)
)

const passwordName = `(?:passw(?:or)?d|passphrase|api[_-]?key|(?:\b|_)(?:pass|pwd))` //nolint:gosec // it finds passwords

var quoteRemover = strings.NewReplacer("\\\n", "", "$'", "", "'", "", `"`, "", `\`, "")

// HoldsSecret reports whether a command line appears to contain a secret, whether or not zooctl would reject
// the line.
func HoldsSecret(line string) bool {
	line = quoteRemover.Replace(line)
	for _, m := range authFlagPattern().FindAllStringSubmatch(line, -1) {
		if CheckAuth(m[1]) != nil {
			return true
		}
	}

	for _, m := range namedPasswordPattern().FindAllStringSubmatch(line, -1) {
		if !aclparse.IsSecretReference(m[1]) && (!strings.HasPrefix(m[1], "/") || !searchCommandPattern().MatchString(line)) {
			return true
		}
	}

	for _, entry := range aclparse.Split(line) {
		for _, m := range identityPattern().FindAllStringSubmatch(entry, -1) {
			if holdsPassword(m[1], m[2], m[3]) {
				return true
			}
		}
	}

	if m := addauthArgsPattern().FindStringSubmatch(line); m != nil && !aclparse.IsSecretReference(m[1]) {
		return true
	}
	return addauthPattern().MatchString(line) || urlPasswordPattern().MatchString(line)
}

// holdsPassword reports whether an identity or ACL entry of the form scheme:user:rest contains a literal password.
func holdsPassword(scheme, user, rest string) bool {
	if aclparse.IsSecretReference(user + ":") {
		return false
	}

	// An auth entry takes neither a reference nor a hash, so a password that looks like one is still a password.
	if strings.EqualFold(scheme, "auth") {
		return true
	}

	hash, _, _ := strings.Cut(rest, ":")
	return !aclparse.IsSecretReference(rest) && !digest.IsHash(hash)
}
