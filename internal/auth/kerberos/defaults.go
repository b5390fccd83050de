package kerberos

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/oiweiwei/gokrb5.fork/v9/iana/etypeID"
)

// setting returns the named setting from the [libdefaults] section of krb5.conf, or "".
func (p profile) setting(name string) string { return p.firstWord("libdefaults", name) }

// boolSetting returns a boolean setting from [libdefaults]. set is false if the setting is missing or not a boolean.
func (p profile) boolSetting(name string) (value, set bool) {
	switch strings.ToLower(p.setting(name)) {
	case "y", "yes", "true", "t", "1", "on":
		return true, true
	case "n", "no", "false", "nil", "0", "off":
		return false, true
	}
	return false, false
}

// isOff reports whether a boolean setting in [libdefaults] is explicitly set to false.
func (p profile) isOff(name string) bool {
	value, set := p.boolSetting(name)
	return set && !value
}

// clockSkew returns the tolerated difference between clocks.
func (p profile) clockSkew() time.Duration {
	text := p.setting("clockskew")
	if _, err := strconv.Atoi(text); err == nil {
		text += "s"
	}
	skew, _ := time.ParseDuration(text) // an unsupported format yields 0, which selects the default
	return cmp.Or(max(skew, 0), defaultSkew)
}

// realmOf looks up a host, and then its parent domains, in the [domain_realm] section. It returns "" if no
// entry matches.
func (p profile) realmOf(host string) string {
	for name := host; name != ""; {
		if realm := p.firstWord("domain_realm", name); realm != "" {
			return realm
		}
		if name[0] == '.' {
			name = name[1:]
		} else if dot := strings.IndexByte(name, '.'); dot >= 0 {
			name = name[dot:]
		} else {
			break
		}
	}
	return ""
}

const (
	aes256     = etypeID.AES256_CTS_HMAC_SHA1_96
	aes128     = etypeID.AES128_CTS_HMAC_SHA1_96
	aes256SHA2 = etypeID.AES256_CTS_HMAC_SHA384_192
	aes128SHA2 = etypeID.AES128_CTS_HMAC_SHA256_128
	rc4        = etypeID.RC4_HMAC
)

// isAES reports whether enctype is an AES type. Session keys for ZooKeeper must be AES, because other types
// use an older GSSAPI token format.
func isAES(enctype int32) bool { return slices.Contains(enctypesNamed("aes"), enctype) }

// enctypesNamed returns the supported encryption types that a word in krb5.conf stands for.
func enctypesNamed(word string) []int32 {
	switch strings.ToLower(word) {
	case "default":
		return []int32{aes256, aes128, aes256SHA2, aes128SHA2, rc4}
	case "aes":
		return []int32{aes256, aes128, aes256SHA2, aes128SHA2}
	case "aes-sha1":
		return []int32{aes256, aes128}
	case "aes-sha2":
		return []int32{aes256SHA2, aes128SHA2}
	case "aes256-cts-hmac-sha1-96", "aes256-cts", "aes256-sha1", "18":
		return []int32{aes256}
	case "aes128-cts-hmac-sha1-96", "aes128-cts", "aes128-sha1", "17":
		return []int32{aes128}
	case "aes256-cts-hmac-sha384-192", "aes256-sha2", "20":
		return []int32{aes256SHA2}
	case "aes128-cts-hmac-sha256-128", "aes128-sha2", "19":
		return []int32{aes128SHA2}
	case "rc4", "rc4-hmac", "arcfour-hmac", "arcfour-hmac-md5", "23":
		return []int32{rc4}
	}
	return nil
}

// enctypes returns the encryption types that a setting allows, the preferred one first.
func (p profile) enctypes(setting string) []int32 {
	lists := slices.Concat(p.values("libdefaults", setting), p.values("libdefaults", "permitted_enctypes"), []string{"DEFAULT"})
	var allowed []int32
	for word := range strings.FieldsSeq(strings.ReplaceAll(lists[0], ",", " ")) {
		for _, enctype := range enctypesNamed(strings.TrimLeft(word, "+-")) {
			if word[0] == '-' {
				allowed = slices.DeleteFunc(allowed, func(t int32) bool { return t == enctype })
			} else if !slices.Contains(allowed, enctype) {
				allowed = append(allowed, enctype)
			}
		}
	}
	return allowed
}
