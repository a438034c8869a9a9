package member

import (
	"encoding/binary"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

const (
	stateVersion      = 1
	maxDomainLength   = 253
	stateNameOffset   = 9
	stateDomainOffset = stateNameOffset + 10
)

// delegate gives memberlist the node's metadata and compares clocks.
type delegate struct{ list *List }

var (
	_ memberlist.Delegate     = delegate{}
	_ memberlist.PingDelegate = delegate{}
)

func (d delegate) NodeMeta(int) []byte { return d.list.table.metadata() }

func (delegate) AckPayload() []byte { return nil }

// NotifyPingComplete is called when a member has answered over UDP.
func (d delegate) NotifyPingComplete(other *memberlist.Node, _ time.Duration, _ []byte) {
	d.list.problems.unconfirmed.answered(other.Name)
}

// NotifyMsg receives the metadata that a leaving node sends directly to every member.
func (d delegate) NotifyMsg(b []byte) { d.list.table.handleLeave(b) }

func (delegate) GetBroadcasts(int, int) [][]byte { return nil }

func (d delegate) LocalState(bool) []byte {
	b := binary.BigEndian.AppendUint64([]byte{stateVersion}, uint64(time.Now().UnixMilli()))
	return append(append(b, d.list.self...), d.list.cfg.Domain...)
}

func (d delegate) MergeRemoteState(b []byte, _ bool) {
	if len(b) < stateDomainOffset || b[0] != stateVersion {
		return
	}
	now := time.Now()
	theirs := time.UnixMilli(int64(binary.BigEndian.Uint64(b[1:])))
	name, err := identity.ParseName(string(b[stateNameOffset:stateDomainOffset]))
	if offset := theirs.Sub(now); err == nil && d.list.problems.unconfirmed.clock(string(name), offset) {
		d.list.problems.report(clockSkew, "peer", string(name), "ahead", offset.Round(time.Second))
	}
	domain := string(b[stateDomainOffset:])
	if own := d.list.cfg.Domain; err == nil && own != "" && domain != "" && domain != own && len(domain) <= maxDomainLength {
		d.list.problems.report(domainMismatch, "peer", string(name), "theirs", domain, "ours", own)
	}
}
