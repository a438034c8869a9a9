package participant

import (
	"fmt"
	"slices"

	"github.com/pion/datachannel"
	"github.com/pion/logging"
	"github.com/pion/sctp"
)

const (
	nsSCTP = "urn:xmpp:jingle:transports:dtls-sctp:1"
	// maxDataMessage is the max-message-size in lib-jitsi-meet's session descriptions.
	maxDataMessage = 256 << 10
)

// openDataChannel opens the bridge channel over SCTP on a connected transport. It is read until the session ends.
func (p *Participant) openDataChannel(session *Transport) error {
	logs := &logging.DefaultLoggerFactory{DefaultLogLevel: logging.LogLevelDisabled}
	association, err := sctp.ClientWithOptions(sctp.WithNetConn(session.dtls), sctp.WithLoggerFactory(logs), sctp.WithMaxMessageSize(maxDataMessage))
	if err != nil {
		return fmt.Errorf("start sctp: %w", err)
	}
	channel, err := datachannel.Dial(association, 0, &datachannel.Config{
		Label: "JVB data channel", Protocol: "http://jitsi.org/protocols/colibri", LoggerFactory: logs,
	})
	if err != nil {
		return fmt.Errorf("open data channel: %w", err)
	}
	p.mu.Lock()
	ended := p.transport != session
	if !ended {
		p.dataChannel = channel
	}
	constraints := p.constraints
	p.mu.Unlock()
	if ended {
		return nil
	}
	p.done.Go(func() {
		b := make([]byte, maxDataMessage)
		for {
			n, _, err := channel.ReadDataChannel(b)
			if err != nil {
				return
			}
			p.bridgeMessage(slices.Clone(b[:n]))
		}
	})
	return p.sendInitialMessages(constraints)
}
