package wire

import "github.com/atoll-mesh/atoll/cascade/room"

// WarmPath tells a standby what its ICE session for a client is to be. A holder sends it at each step of the ICE restart that offers the
// session, with all that is known by then. Another Ufrag replaces the session, and an empty Pwd closes it.
type WarmPath struct {
	Token                  string // of the client's standby record
	RoomJID                string // not a Room in the sense of RoomOf, because the frame must follow the record on its lane
	Endpoint               room.EndpointID
	Ufrag, Pwd             string
	RemoteUfrag, RemotePwd string // empty until the client has answered
	Nomination             uint32 // see session.Media
	// Armed means that the restart is complete, so that the standby may claim the client.
	Armed bool
}

// WarmPathState is a standby's report on a warm path. PathLost also refuses one.
type WarmPathState struct {
	Token, Ufrag string
	State        State
	Candidates   []Candidate // with PathOpen
	Socket       string      // with PathOpen, as in Prepared
}

func (WarmPath) room() string      { return "" }
func (WarmPathState) room() string { return "" }

func (f *WarmPath) fields(c *coder) {
	token(c, &f.Token)
	c.room(&f.RoomJID)
	endpoint(c, &f.Endpoint)
	for _, credential := range []*string{&f.Ufrag, &f.Pwd, &f.RemoteUfrag, &f.RemotePwd} {
		text(c, credential, maxICE)
	}
	number(c, &f.Nomination, 0, 1<<32-1)
	c.flag(&f.Armed)
}

func (f *WarmPathState) fields(c *coder) {
	token(c, &f.Token)
	text(c, &f.Ufrag, maxICE)
	number(c, &f.State, 1, 1<<8-1)
	list(c, &f.Candidates, maxCandidates, candidate)
	text(c, &f.Socket, maxText)
}
