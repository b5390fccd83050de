package keystore

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"sync/atomic"
)

// Each connection reads its stores again, and a password costs many milliseconds by design.
var (
	lastKey          memo[tls.Certificate]
	lastCertificates memo[[]*x509.Certificate]
)

// memo keeps the result for the last store that could be read.
type memo[T any] struct{ last atomic.Pointer[memoEntry[T]] }

type memoEntry[T any] struct {
	store  Store
	result T
}

func (m *memo[T]) of(s Store, read func(Store) (T, error)) (T, error) {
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
