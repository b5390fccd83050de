package keystore

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"sync/atomic"
)

// Parsed stores are cached, because every connection rereads its stores and password-based key derivation is
// deliberately slow.
var (
	keyCache         memo[tls.Certificate]
	certificateCache memo[[]*x509.Certificate]
)

// memo caches the result for the last store that was parsed successfully.
type memo[T any] struct{ last atomic.Pointer[memoEntry[T]] }

type memoEntry[T any] struct {
	store  Store
	result T
}

func (m *memo[T]) get(s Store, read func(Store) (T, error)) (T, error) {
	if e := m.last.Load(); e != nil && e.store.Type == s.Type && e.store.Password == s.Password && bytes.Equal(e.store.Data, s.Data) {
		return e.result, nil
	}
	result, err := read(s)
	if err == nil {
		s.Data = bytes.Clone(s.Data)
		m.last.Store(&memoEntry[T]{s, result})
	}
	return result, err
}
