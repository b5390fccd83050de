package keystore

import (
	"bytes"
	"crypto/sha1" //nolint:gosec // the format has no other
	"crypto/subtle"
	"crypto/tls"
	"encoding/asn1"
	"encoding/binary"
	"errors"
	"unicode/utf16"
)

// A JKS file is a magic number, a version, a number of entries, the entries, and a
// SHA-1 hash over the password and all of that. Numbers are big-endian.
const (
	jksMagic   = 0xfeedfeed
	jksKey     = 1
	jksTrusted = 2
	// jksSalt is the fixed string that the integrity hash inserts between the password and the content.
	jksSalt = "Mighty Aphrodite"
)

var (
	errTruncated = errors.New("the file is truncated")
	ErrPassword  = errors.New("the password is wrong, or the file was modified or truncated")
	errNotJKS    = errors.New("not a JKS file")

	errUnsupportedKeyEncryption = errors.New("the private key's encryption algorithm is not supported")
)

// jksKeyProtectorOID identifies the algorithm with which keytool encrypts keys in a JKS file.
var jksKeyProtectorOID = asn1.ObjectIdentifier{1, 3, 6, 1, 4, 1, 42, 2, 17, 1, 1}

// jksEntry is one entry: a key with its certificates, or a trusted certificate.
type jksEntry struct {
	tag   uint32
	key   []byte // encrypted
	certs [][]byte
}

// parseJKS reads the entries of the file and checks the password.
func (s *Store) parseJKS() ([]jksEntry, error) {
	if len(s.Data) < 12+sha1.Size {
		return nil, errNotJKS
	}
	body, sum := s.Data[:len(s.Data)-sha1.Size], s.Data[len(s.Data)-sha1.Size:]

	r := jksReader{b: body}
	magic := r.readUint32()
	version := r.readUint32()
	count := r.readUint32()
	if magic != jksMagic || (version != 1 && version != 2) {
		return nil, errNotJKS
	}
	if subtle.ConstantTimeCompare(sha1Sum(s.passwordUTF16(), []byte(jksSalt), body), sum) == 0 {
		return nil, ErrPassword
	}

	var all []jksEntry
	for ; count > 0 && r.err == nil; count-- {
		e := jksEntry{tag: r.readUint32()}
		r.readString() // the alias
		r.readBytes(8)
		certs := uint32(1)
		if e.tag == jksKey {
			e.key = r.readBlob()
			certs = r.readUint32()
		} else if e.tag != jksTrusted {
			return nil, errors.New("the key store has an entry of an unknown type")
		}

		for ; certs > 0 && r.err == nil; certs-- {
			if version == 2 {
				r.readString() // the type of the certificate
			}
			e.certs = append(e.certs, r.readBlob())
		}
		all = append(all, e)
	}
	return all, r.err
}

func (s *Store) jksTrusted() ([][]byte, error) {
	entries, err := s.parseJKS()
	var all [][]byte
	for _, e := range entries {
		if e.tag == jksTrusted {
			all = append(all, e.certs...)
		}
	}
	return all, err
}

// jksKey returns the first key of the file.
func (s *Store) jksKey() (tls.Certificate, error) {
	entries, err := s.parseJKS()
	if err != nil {
		return tls.Certificate{}, err
	}

	for _, e := range entries {
		if e.tag != jksKey {
			continue
		}

		der, err := s.decryptKey(e.key)
		if err != nil {
			return tls.Certificate{}, err
		}
		key, err := parseKey(der)
		return tls.Certificate{Certificate: e.certs, PrivateKey: key}, err
	}
	return tls.Certificate{}, errors.New("the file contains no key")
}

// decryptKey decrypts a private key in a JKS file. The ciphertext consists of a salt, the key XORed with a
// keystream, and a checksum. Each keystream block is SHA-1(password + previous block), starting from the
// salt. The checksum is SHA-1(password + key), and detects a wrong password.
func (s *Store) decryptKey(encrypted []byte) ([]byte, error) {
	var info struct {
		Algorithm struct {
			ID     asn1.ObjectIdentifier
			Params asn1.RawValue `asn1:"optional"`
		}
		Data []byte
	}
	if rest, err := asn1.Unmarshal(encrypted, &info); err != nil || len(rest) > 0 {
		return nil, errors.New("unknown private key format")
	}
	if !info.Algorithm.ID.Equal(jksKeyProtectorOID) {
		return nil, errUnsupportedKeyEncryption
	}
	if len(info.Data) < 2*sha1.Size {
		return nil, errTruncated
	}

	password, check := s.passwordUTF16(), info.Data[len(info.Data)-sha1.Size:]
	plain := bytes.Clone(info.Data[sha1.Size : len(info.Data)-sha1.Size])
	w := info.Data[:sha1.Size]
	for at := 0; at < len(plain); at += sha1.Size {
		w = sha1Sum(password, w)
		subtle.XORBytes(plain[at:], plain[at:], w)
	}

	if subtle.ConstantTimeCompare(sha1Sum(password, plain), check) == 0 {
		return nil, ErrPassword
	}
	return plain, nil
}

// sha1Sum returns the SHA-1 hash of the concatenated parts.
func sha1Sum(parts ...[]byte) []byte {
	h := sha1.New() //nolint:gosec // the format has no other
	for _, p := range parts {
		h.Write(p) // a hash's Write never fails
	}
	return h.Sum(nil)
}

// passwordUTF16 returns the password in the form that Java hashes: UTF-16, big-endian.
func (s *Store) passwordUTF16() []byte {
	var b []byte
	for _, u := range utf16.Encode([]rune(s.passwordText())) {
		b = binary.BigEndian.AppendUint16(b, u)
	}
	return b
}

// jksReader decodes big-endian fields from b. Its error is sticky: after the first error, reads return zero
// values.
type jksReader struct {
	b   []byte
	err error
}

func (r *jksReader) readBytes(n uint32) []byte {
	if r.err != nil || uint64(n) > uint64(len(r.b)) {
		r.err = errTruncated
		return nil
	}
	b := r.b[:n]
	r.b = r.b[n:]
	return b
}

func (r *jksReader) readUint32() uint32 {
	if b := r.readBytes(4); b != nil {
		return binary.BigEndian.Uint32(b)
	}
	return 0
}

// readBlob reads a byte string with a 32-bit length prefix.
func (r *jksReader) readBlob() []byte { return r.readBytes(r.readUint32()) }

// readString reads a byte string with a 16-bit length prefix.
func (r *jksReader) readString() []byte {
	if b := r.readBytes(2); b != nil {
		return r.readBytes(uint32(binary.BigEndian.Uint16(b)))
	}
	return nil
}
