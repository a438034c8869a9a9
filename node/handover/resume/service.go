package resume

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/standby"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/signaling/bridge"
	"github.com/atoll-mesh/atoll/signaling/stream"
)

// Mesh carries frames to other nodes.
type Mesh interface {
	// SendDirect sends a frame over the direct link to a node. Send may relay it through another node.
	SendDirect(to identity.Name, f wire.Frame) bool
	Send(to identity.Name, f wire.Frame) bool
	// Backlog returns the bytes that are queued for the direct link to a node.
	Backlog(to identity.Name) int
	// Linked reports whether the link to a node is up.
	Linked(peer identity.Name) bool
	// Suspect probes a node, so that its death is noticed quickly.
	Suspect(peer identity.Name)
	// StandbyMembers returns this node and all members, and a channel that is closed when one next dies or comes alive.
	StandbyMembers() (all []standby.Member, changed <-chan struct{})
	// Members returns the nodes that gossip knows, also those that have left.
	Members() []member.Member
	// Policy returns the bindings of rooms to regions.
	Policy() *binding.Policy
}

// Streams are the XMPP streams of this node.
type Streams interface {
	Prove(token string) (s *stream.Session, known bool)
	HasAddress(address string) bool
	HoldsBOSH(sid string) (jid string, ok bool)
	Session(jid string) *stream.Session
	Import(session.Stream) (*stream.Session, error)
}

// Rooms are the rooms of this node.
type Rooms interface {
	// Snapshot calls each for the participants of all rooms or, unless all is set, for those whose last record is
	// outdated and the clients listed in also.
	Snapshot(all bool, also []string, each session.RecordFunc)
	// RoomsOf returns the rooms that a client is in.
	RoomsOf(jid string) []string
	// RoomOf returns the room of a bridge channel, "" when it is not here.
	RoomOf(conference, endpoint, password string) string
	// Serving returns the node that serves a participant of a conference, as far as this node knows.
	Serving(conference, endpoint string) (identity.Name, bool)
	// StandBy keeps a copy of a room for as long as it is on for any endpoint.
	StandBy(jid string, endpoint room.EndpointID, on bool)
}

// Channels are the bridge channels of this node.
type Channels interface {
	Accept(conference, endpoint, password string, w bridge.Way) (*bridge.Far, bool)
}

// Mover moves participants.
type Mover interface {
	// Transfer moves a participant to the node that its client has reconnected to. With a nil error the participant is
	// there.
	Transfer(ctx context.Context, room string, endpoint room.EndpointID, to identity.Name) error
	// Restore continues a participant whose node is dead, or who has no media. The participant then waits for its
	// client to resume.
	Restore(ctx context.Context, p *session.Participant, dead bool) error
	// Recovering returns nil or, while many clients get their audio back, a channel that closes within a second.
	Recovering() <-chan struct{}
}

// WarmPaths let standbys take the media over.
type WarmPaths interface {
	// Protect is told which node has a session's keys, or "": with each record, and in every round while one has. It must not block.
	Protect(token, roomJID string, endpoint room.EndpointID, standby identity.Name)
	// IsChosen reports whether a client has shown that this node is still its standby.
	IsChosen(token string) bool
	Session(from identity.Name, f wire.Frame)
}

// Config configures a Service.
type Config struct {
	Self        identity.Name
	Standby     bool // push records to standbys
	PinSessions bool // transfer no session to another node
	Limits      standby.Limits
	Order       standby.Order
	Mesh        Mesh
	Streams     Streams
	Rooms       Rooms
	Channels    Channels
	Mover       Mover
	WarmPaths   WarmPaths // may be nil
	Log         *slog.Logger
	// OnUnclaimed gets a record, without its keys, that has expired here and that no node has asked for. It may be nil.
	OnUnclaimed func(p *session.Participant, updatedAt time.Time)
}

const (
	pushInterval    = time.Second // between rounds of snapshots
	maxTransfers    = 64          // outgoing, at once
	transferTimeout = 2500 * time.Millisecond
)

// Service is this node's part in resuming sessions across nodes. It runs until Close.
type Service struct {
	cfg    Config
	ctx    context.Context
	cancel context.CancelFunc
	done   sync.WaitGroup

	shared    *sharedTransports
	protected []media         // scratch space of pushAll
	followed  map[string]bool // by followRooms

	mu             sync.Mutex
	closed         bool
	store          *standby.Store
	offsite        standby.OffsiteStore
	redirects      *standby.Redirects // by the address part of the token
	moved          *standby.Redirects // by endpoint
	searches       map[searchKey]*search
	requests       map[uint64]*search           // by ID of the SessionQuery or SessionProbe
	routings       map[uint64]chan routingReply // by ID of the SessionProbe
	lastID         uint64
	aliveAt        map[identity.Name]time.Time
	transfers      int
	transferring   map[string]chan struct{}   // by token; closed when the transfer has ended
	records        map[string]*standbyRecord  // by full JID
	recordsByToken map[string]*standbyRecord  // the same records, by token
	meetings       map[string]*meetingStandby // of the records
	shares         standby.Shares             // of the meetings
	recordRooms    map[string]string          // of the stored records, by address
	placed         bool                       // all participants have had a snapshot since this node was last alone
	notices        map[identity.Name][]notice
	policy         *binding.Policy // the policy that the standbys were chosen by
	outbound       map[uint64]*outboundChannel
	inbound        map[inboundKey]*inboundChannel
	stats          Stats
}

// Stats holds three gauges, followed by counters since the start.
type Stats struct {
	Records, RecordBytes int // stored here for other nodes
	Channels             int // proxied, counted at both ends

	Searches, Found uint64
	Given           uint64 // sessions transferred to the node that their client reconnected to
	Revived         uint64 // participants restored from dead nodes
	Refused         uint64 // requests with a wrong token
	Full            uint64 // records that were rejected
}

// New returns a service that runs until Close.
func New(cfg Config) *Service {
	s := &Service{
		cfg:            cfg,
		store:          standby.NewStore(cfg.Limits),
		offsite:        standby.OffsiteStore{Store: standby.NewStore(cfg.Limits)},
		redirects:      standby.NewRedirects(),
		moved:          standby.NewRedirects(),
		searches:       make(map[searchKey]*search),
		requests:       make(map[uint64]*search),
		records:        make(map[string]*standbyRecord),
		recordsByToken: make(map[string]*standbyRecord),
		transferring:   make(map[string]chan struct{}),
		aliveAt:        make(map[identity.Name]time.Time),
		notices:        make(map[identity.Name][]notice),
		outbound:       make(map[uint64]*outboundChannel),
		inbound:        make(map[inboundKey]*inboundChannel),
		shared:         newSharedTransports(),
		routings:       make(map[uint64]chan routingReply),
		meetings:       make(map[string]*meetingStandby),
		shares:         make(standby.Shares),
		recordRooms:    make(map[string]string),
	}
	s.lastID = uint64(max(time.Now().UnixMicro(), 0)) // a late answer to this node's previous process must match no request
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.done.Go(s.run)
	return s
}

// Close stops the service and wipes all records.
func (s *Service) Close() {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	s.cancel()
	s.done.Wait()
	s.mu.Lock()
	s.store.Close()
	s.offsite.Close()
	for _, p := range s.records {
		p.replicator.Wipe()
	}
	s.mu.Unlock()
	s.closeChannels(func(identity.Name) bool { return true })
}

// Stats returns the counters.
func (s *Service) Stats() Stats {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := s.stats
	out.Records, out.RecordBytes = s.store.Len()
	out.Channels = len(s.outbound) + len(s.inbound)
	return out
}

func (s *Service) run() {
	ticker := time.NewTicker(pushInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			if recovered := s.cfg.Mover.Recovering(); recovered != nil {
				<-recovered
			}
			s.tick(time.Now())
		case <-s.ctx.Done():
			return
		}
	}
}

func (s *Service) tick(now time.Time) {
	members := s.members()
	s.mu.Lock()
	s.noteAlive(now, members)
	alive := func(holder identity.Name) bool { return isAlive(members, holder) }
	unclaimed := s.store.Tick(now, alive)
	s.offsite.Tick(now, alive)
	s.mu.Unlock()
	s.reportUnclaimed(unclaimed)
	s.followRooms()
	present := make(map[identity.Name]bool, len(members))
	for _, m := range members {
		present[m.Name] = m.Present()
	}
	s.closeChannels(func(n identity.Name) bool { return !present[n] })
	s.closeForbiddenChannels()
	s.sendNotices(now, members)
	if s.cfg.Standby {
		s.shared.tick(now, s.departed())
		s.pushAll(now, s.placement(members))
	}
}

func (s *Service) reportUnclaimed(records []standby.Unclaimed) {
	for _, r := range records {
		p, err := session.Decode(r.Value)
		clear(r.Value)
		if err != nil {
			continue
		}
		p.Wipe()
		if s.cfg.OnUnclaimed != nil {
			s.cfg.OnUnclaimed(p, r.UpdatedAt)
		}
	}
}

// spawn runs f in a goroutine that Close waits for, and reports whether it does.
func (s *Service) spawn(f func()) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return false
	}
	s.done.Go(f)
	return true
}

// Session implements mesh.Sessions.
func (s *Service) Session(from identity.Name, f wire.Frame) {
	switch f := f.(type) {
	case wire.SessionQuery:
		s.handleQuery(from, f)
	case wire.SessionProbe:
		s.handleProbe(from, f)
	case wire.SessionReply:
		s.handleSessionReply(from, f)
	case wire.StandbyRecord:
		s.mu.Lock()
		answer, due, err := s.store.Put(time.Now(), from, f)
		if t, ok := session.ParseToken(f.Token); ok && err == nil {
			// The record's holder takes precedence over a node that fetched the session earlier.
			s.redirects.Clear(t.Address)
			if due {
				s.noteRoom(s.store, t)
			}
		}
		s.mu.Unlock()
		if due {
			s.confirmRecord(from, answer, err)
		}
	case wire.StandbyDelta:
		s.mu.Lock()
		answer, err := s.store.ApplyDelta(time.Now(), from, f)
		s.mu.Unlock()
		s.confirmRecord(from, answer, err)
	case wire.Offsite:
		s.handleOffsite(from, f)
	case wire.StandbyAck:
		s.handleAck(from, f)
	case wire.StandbyDelete:
		s.mu.Lock()
		s.store.Delete(from, f)
		s.mu.Unlock()
	case wire.SessionAdopted:
		s.handleAdopted(from, f.Token)
	case wire.SessionsAdopted:
		s.handleAdopted(from, f.Tokens...)
	case wire.WarmPath, wire.WarmPathState:
		if s.cfg.WarmPaths != nil {
			s.cfg.WarmPaths.Session(from, f)
		}
	case wire.ChannelOpen:
		s.handleChannelOpen(from, f)
	case wire.ChannelOpened:
		s.handleChannelOpened(from, f)
	case wire.ChannelText:
		s.handleChannelText(from, f)
	case wire.ChannelClosed:
		s.handleChannelClosed(from, f)
	}
}

// confirmRecord tells a holder what is stored of its session.
func (s *Service) confirmRecord(to identity.Name, kept wire.StandbyAck, err error) {
	if err != nil {
		s.mu.Lock()
		s.stats.Full++
		s.mu.Unlock()
		s.cfg.Log.Debug("record refused", "peer", string(to), "error", err)
	}
	s.cfg.Mesh.SendDirect(to, kept)
}

// HasRecord reports whether this node stores a holder's record of a session, and has lent it to no other node.
func (s *Service) HasRecord(token string, holder identity.Name) bool {
	t, _ := session.ParseToken(token)
	s.mu.Lock()
	defer s.mu.Unlock()
	stored, _, authentic := s.store.Find(t)
	return authentic && stored == holder && s.redirects.Lookup(t.Address) == ""
}
