package syscall

import (
	"internal/stringslite"
	"unsafe"
)

// standinBind emulates bind(2) on BSD. The only IPv4 loopback address is 127.0.0.1, and SO_REUSEADDR allows
// the wildcard address and a specific address to share a port.
func standinBind(fd int, sa Sockaddr, ptr unsafe.Pointer, n _Socklen) error {
	if without, _ := Getenv("MACOS_STANDIN_WITHOUT"); stringslite.Index(without, "bind") >= 0 {
		return bind(fd, ptr, n)
	}
	var address [4]byte // stays zero for the wildcard
	var port int
	switch sa := sa.(type) {
	case *SockaddrInet4:
		address, port = sa.Addr, sa.Port
	case *SockaddrInet6:
		if port = sa.Port; sa.Addr != [16]byte{} {
			return bind(fd, ptr, n)
		}
	}
	if address[0] == 127 && address != [4]byte{127, 0, 0, 1} {
		return EADDRNOTAVAIL
	}
	err := bind(fd, ptr, n)
	if reuse, _ := GetsockoptInt(fd, SOL_SOCKET, SO_REUSEADDR); err != EADDRINUSE || reuse == 0 {
		return err
	}
	// /proc/net/tcp lists sockets as "ADDRESS:PORT PEER:PORT STATE" in hexadecimal. State 0A is LISTEN.
	var local []byte
	for i, b := range []byte{address[3], address[2], address[1], address[0], byte(port >> 8), byte(port)} {
		if i == 4 {
			local = append(local, ':')
		}
		local = append(local, "0123456789ABCDEF"[b>>4], "0123456789ABCDEF"[b&15])
	}
	const zeros = "000000000000000000000000" // pads an IPv4 address to the length of an IPv6 address
	if standinHas("/proc/net/tcp", " "+string(local)+" 00000000:0000 0A") ||
		standinHas("/proc/net/tcp6", " "+zeros+string(local)+" "+zeros+"00000000:0000 0A") {
		return err
	}
	const reusePort = 15
	_ = SetsockoptInt(fd, SOL_SOCKET, reusePort, 1)
	return bind(fd, ptr, n)
}

func standinHas(file, text string) bool {
	fd, err := Open(file, O_RDONLY|O_CLOEXEC, 0)
	if err != nil {
		return false
	}
	defer Close(fd)
	var all []byte
	for part := make([]byte, 1<<16); ; {
		n, _ := Read(fd, part)
		if n <= 0 {
			return stringslite.Index(string(all), text) >= 0
		}
		all = append(all, part[:n]...)
	}
}
