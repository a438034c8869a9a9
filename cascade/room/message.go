package room

// Message is a message between the replicas of a room: one of [Digest], [Ops], [Snapshot], [Commit], [State], [End].
type Message interface{ message() }

// Digest summarizes what the sender has. It is sent on contact, every two seconds, and in reply to a digest that shows
// a difference.
type Digest struct {
	Mine    ShardVersion // version of the sender's shard
	Yours   ShardVersion // version of the sender's copy of the receiver's shard
	Context Context      // omitted when the receiver is known to have the same
	Sum     uint64       // checksum of the context, even if that is omitted
}

func (d Digest) omitsContext() bool {
	return len(d.Context) == 0 && d.Sum != 0 && d.Sum != Context(nil).sum()
}

// Op is one operation on a shard. Exactly one field is set.
type Op struct {
	Put    *Occupant
	Remove *Removal
	Say    *Utterance
}

// Ops are consecutive operations on the sender's shard. First is the sequence number of the first one.
type Ops struct {
	Incarnation, First uint64
	Ops                []Op
}

// Snapshot is one chunk of the sender's whole shard. The chunks of a version are sent in order, from 0 to Parts-1.
type Snapshot struct {
	Version     ShardVersion
	Part, Parts uint16
	Occupants   []Occupant
}

// Write sets a field of the room state. An empty value removes the field.
type Write struct{ Key, Value string }

// Commit is one atomic set of writes by the sequencer of a term. For the keys that it writes, it replaces every
// register whose dot is in Seen.
type Commit struct {
	Dot    Dot
	Seen   Context
	Shards Vector // shard versions that the sequencer knew, if it writes a restriction
	Writes []Write
}

// Register is a value of a field that no later write has replaced. A field has several registers when sequencers wrote
// it concurrently.
type Register struct {
	Key, Value string
	Dot        Dot
	Shards     Vector // set only for restrictions
}

// State is one chunk of the sender's whole room state. The chunks are sent in order, from 0 to Parts-1.
type State struct {
	Context     Context
	Part, Parts uint16
	Registers   []Register
	Vacant      bool // see [Config].Vacant
}

// End announces that the sender no longer holds the room.
type End struct{ Version ShardVersion }

func (Digest) message()   {}
func (Ops) message()      {}
func (Snapshot) message() {}
func (Commit) message()   {}
func (State) message()    {}
func (End) message()      {}
