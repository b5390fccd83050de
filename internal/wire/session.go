package wire

// ConnectRequest opens a new session or resumes an existing one. It is the first frame on a connection and
// has no header.
type ConnectRequest struct {
	ProtocolVersion int32
	LastZxidSeen    int64
	Timeout         int32 // requested session timeout in milliseconds
	SessionID       int64 // 0 for a new session
	Password        []byte
	ReadOnly        bool // the client accepts a read-only server
	HasReadOnly     bool // the optional ReadOnly byte (since 3.4) is present; if so, the reply has it too
}

// Decode reads the record. The final ReadOnly byte is optional: go-zookeeper/zk and clients older than 3.4
// omit it.
func (r *ConnectRequest) Decode(d *Decoder) {
	r.ProtocolVersion = d.Int32()
	r.LastZxidSeen = d.Int64()
	r.Timeout = d.Int32()
	r.SessionID = d.Int64()
	r.Password = d.Bytes()
	r.HasReadOnly = d.err == nil && d.Len() > 0
	r.ReadOnly = r.HasReadOnly && d.Bool()
}

// Append encodes the record, with the ReadOnly byte only if HasReadOnly is set.
func (r *ConnectRequest) Append(b []byte) []byte {
	b = AppendInt64(AppendInt32(b, r.ProtocolVersion), r.LastZxidSeen)
	b = AppendBytes(AppendInt64(AppendInt32(b, r.Timeout), r.SessionID), r.Password)
	if r.HasReadOnly {
		b = AppendBool(b, r.ReadOnly)
	}
	return b
}

// ConnectResponse contains the session ID and the negotiated timeout. A timeout of 0 means that the requested
// session has expired.
type ConnectResponse struct {
	ProtocolVersion int32
	Timeout         int32 // milliseconds
	SessionID       int64
	Password        []byte
	ReadOnly        bool // the server is read-only
	HasReadOnly     bool
}

// Decode reads the record.
func (r *ConnectResponse) Decode(d *Decoder) {
	r.ProtocolVersion = d.Int32()
	r.Timeout = d.Int32()
	r.SessionID = d.Int64()
	r.Password = d.Bytes()
	r.HasReadOnly = d.err == nil && d.Len() > 0
	r.ReadOnly = r.HasReadOnly && d.Bool()
}

// Append encodes the record, with the ReadOnly byte only if HasReadOnly is set. A 45-byte request gets a
// 37-byte reply, and a 44-byte request gets 36 bytes.
func (r *ConnectResponse) Append(b []byte) []byte {
	b = AppendInt64(AppendInt32(AppendInt32(b, r.ProtocolVersion), r.Timeout), r.SessionID)
	b = AppendBytes(b, r.Password)
	if r.HasReadOnly {
		b = AppendBool(b, r.ReadOnly)
	}
	return b
}

// RequestHeader begins every request except the [ConnectRequest].
type RequestHeader struct {
	Xid int32
	Op  Op
}

// Decode reads the record.
func (r *RequestHeader) Decode(d *Decoder) { r.Xid, r.Op = d.Int32(), Op(d.Int32()) }

// Append encodes the record.
func (r *RequestHeader) Append(b []byte) []byte {
	return AppendInt32(AppendInt32(b, r.Xid), int32(r.Op))
}

// ReplyHeader begins every reply except the [ConnectResponse].
type ReplyHeader struct {
	Xid  int32
	Zxid int64
	Err  Code
}

// Decode reads the record.
func (r *ReplyHeader) Decode(d *Decoder) {
	r.Xid = d.Int32()
	r.Zxid = d.Int64()
	r.Err = Code(d.Int32())
}

// Append encodes the record.
func (r *ReplyHeader) Append(b []byte) []byte {
	return AppendInt32(AppendInt64(AppendInt32(b, r.Xid), r.Zxid), int32(r.Err))
}

// PasswordLen is the length of a session password, in bytes.
const PasswordLen = 16

// SessionRecord describes a new session in the replicated log of zooctl's embedded servers. Clients never see
// it.
type SessionRecord struct {
	ID       int64
	Timeout  int32 // negotiated, in milliseconds
	Password [PasswordLen]byte
}

// Decode reads the record.
func (r *SessionRecord) Decode(d *Decoder) {
	r.ID, r.Timeout = d.Int64(), d.Int32()
	copy(r.Password[:], d.readBytes(PasswordLen))
}

// Append encodes the record.
func (r *SessionRecord) Append(b []byte) []byte {
	return append(AppendInt32(AppendInt64(b, r.ID), r.Timeout), r.Password[:]...)
}

// WatcherEvent is the body of a notification.
type WatcherEvent struct {
	Type  EventType
	State int32
	Path  string
}

// Decode reads the record.
func (e *WatcherEvent) Decode(d *Decoder) {
	e.Type = EventType(d.Int32())
	e.State = d.Int32()
	e.Path = d.String()
}

// Append encodes the record.
func (e *WatcherEvent) Append(b []byte) []byte {
	return AppendString(AppendInt32(AppendInt32(b, int32(e.Type)), e.State), e.Path)
}

// SetWatches restores a client's watches on a new connection. The server sends an event for each watch that
// would have fired since RelativeZxid.
type SetWatches struct {
	RelativeZxid       int64
	Data, Exist, Child []string
}

// Decode reads the record.
func (w *SetWatches) Decode(d *Decoder) {
	w.RelativeZxid = d.Int64()
	w.Data = d.Strings()
	w.Exist = d.Strings()
	w.Child = d.Strings()
}

// Append encodes the record.
func (w *SetWatches) Append(b []byte) []byte {
	return AppendStrings(AppendStrings(AppendStrings(AppendInt64(b, w.RelativeZxid), w.Data), w.Exist), w.Child)
}

// SetWatches2 extends SetWatches with persistent watches. These are only restored; they do not fire for
// missed changes.
type SetWatches2 struct {
	SetWatches

	Persistent, Recursive []string
}

// Decode reads the record.
func (w *SetWatches2) Decode(d *Decoder) {
	w.SetWatches.Decode(d)
	w.Persistent, w.Recursive = d.Strings(), d.Strings()
}

// Append encodes the record.
func (w *SetWatches2) Append(b []byte) []byte {
	return AppendStrings(AppendStrings(w.SetWatches.Append(b), w.Persistent), w.Recursive)
}

// AddWatchMode is the kind of watch that addWatch sets.
type AddWatchMode int32

// The modes of addWatch.
const (
	WatchPersistent AddWatchMode = 0 // a persistent data and child watch
	WatchRecursive  AddWatchMode = 1 // covers the whole subtree, without NodeChildrenChanged events
)

// AddWatchRequest sets a persistent watch. The reply is an ErrorResponse.
type AddWatchRequest struct {
	Path string
	Mode AddWatchMode
}

// Decode reads the record.
func (r *AddWatchRequest) Decode(d *Decoder) { r.Path, r.Mode = d.String(), AddWatchMode(d.Int32()) }

// Append encodes the record.
func (r *AddWatchRequest) Append(b []byte) []byte {
	return AppendInt32(AppendString(b, r.Path), int32(r.Mode))
}

// WatcherType selects the watches for removeWatches and checkWatches.
type WatcherType int32

// The types of watches.
const (
	WatcherChildren   WatcherType = 1
	WatcherData       WatcherType = 2
	WatcherAny        WatcherType = 3
	WatcherPersistent WatcherType = 4 // since 3.9
	WatcherRecursive  WatcherType = 5 // since 3.9
)

// WatchesRequest removes this connection's watches on a path (removeWatches), or checks whether any exist
// (checkWatches).
type WatchesRequest struct {
	Path string
	Type WatcherType
}

// Decode reads the record.
func (r *WatchesRequest) Decode(d *Decoder) { r.Path, r.Type = d.String(), WatcherType(d.Int32()) }

// Append encodes the record.
func (r *WatchesRequest) Append(b []byte) []byte {
	return AppendInt32(AppendString(b, r.Path), int32(r.Type))
}

// AuthRequest adds an identity to a connection.
type AuthRequest struct {
	Type   int32 // unused
	Scheme string
	Auth   []byte // credentials; user:password for digest
}

// Decode reads the record. Auth aliases the frame.
func (r *AuthRequest) Decode(d *Decoder) {
	r.Type = d.Int32()
	r.Scheme = d.String()
	r.Auth = d.Bytes()
}

// Append encodes the record.
func (r *AuthRequest) Append(b []byte) []byte {
	return AppendBytes(AppendString(AppendInt32(b, r.Type), r.Scheme), r.Auth)
}

// SASLToken is one message of a SASL exchange, in either direction.
type SASLToken struct{ Token []byte }

// Decode reads the record. Token aliases the frame.
func (t *SASLToken) Decode(d *Decoder) { t.Token = d.Bytes() }

// Append encodes the record.
func (t *SASLToken) Append(b []byte) []byte { return AppendBytes(b, t.Token) }

// Identity is an authenticated identity of a connection.
type Identity struct{ Scheme, ID string }

// Identities is the reply to whoAmI. The embedded servers also store it with every write in their log.
type Identities []Identity

// Decode reads the record.
func (identities *Identities) Decode(d *Decoder) {
	n := d.Count(8)
	*identities = make(Identities, 0, n)
	for range n {
		*identities = append(*identities, Identity{d.String(), d.String()})
	}
}

// Append encodes the record.
func (identities Identities) Append(b []byte) []byte {
	b = AppendInt32(b, int32(len(identities)))
	for _, id := range identities {
		b = AppendString(AppendString(b, id.Scheme), id.ID)
	}
	return b
}
