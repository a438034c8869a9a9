package wire

// FirstTunnel is the lowest flow number that is not a subscription. FirstTunnel plus a move's number is that move's tunnel.
const FirstTunnel = 1 << 31

// Tunnel identifies the move that a tunnelled encrypted packet belongs to, and the packet's direction.
type Tunnel struct {
	Move   uint32
	Theirs bool // the datagram's receiver chose the move's number
	Uplink bool // from the client to its owner; false: to the client
}

// Flow returns the flow of the tunnel's packets.
func (t Tunnel) Flow() Flow {
	f := Flow{Sub: FirstTunnel + t.Move, Feedback: t.Theirs}
	if t.Uplink {
		f.Encoding = 1
	}
	return f
}

// Tunnel returns the flow's tunnel, or false for a subscription's flow or an unknown one.
func (f Flow) Tunnel() (Tunnel, bool) {
	return Tunnel{Move: f.Sub - FirstTunnel, Theirs: f.Feedback, Uplink: f.Encoding == 1}, f.Sub > FirstTunnel && f.Encoding <= 1
}
