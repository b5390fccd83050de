//go:build !linux

package kerberos

func loadKeyring(string, principal) (*cache, error) { return nil, unsupportedCacheError("KEYRING") }
