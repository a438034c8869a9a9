package participant

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/coder/websocket"
)

// Mapping is one entry of a VideoSourcesMap or AudioSourcesMap.
type Mapping struct {
	Source    string `json:"source"`
	Owner     string `json:"owner"`
	SSRC      uint32 `json:"ssrc"`
	RTX       uint32 `json:"rtx"`
	VideoType string `json:"videoType"`
}

// Retries of the bridge channel's WebSocket.
const (
	maxChannelAttempts = 20
	channelRedialDelay = 200 * time.Millisecond
)

// ReopenChannel reopens the bridge channel as soon as an offer places it under the given WebSocket scheme and host.
func (p *Participant) ReopenChannel(ctx context.Context, sockets string) error {
	for {
		p.mu.Lock()
		o, session := p.lastOffer, p.transport
		p.mu.Unlock()
		if strings.HasPrefix(o.webSocket, sockets+"/") {
			return p.openChannel(ctx, o.webSocket, session)
		}
		select {
		case <-time.After(channelRedialDelay / 10):
		case <-ctx.Done():
			return fmt.Errorf("no channel at %s is offered: %w", sockets, ctx.Err())
		}
	}
}

// openChannel opens the bridge channel of a session, and reads it until the session ends.
func (p *Participant) openChannel(ctx context.Context, url string, session *Transport) error {
	client, cleanup := dialer(p.cfg.Network)
	defer cleanup()
	ws, _, err := websocket.Dial(ctx, url, &websocket.DialOptions{HTTPClient: client})
	for tries := 0; err != nil && tries < maxChannelAttempts && ctx.Err() == nil; tries++ { // as clients do: its node may be about to change
		time.Sleep(channelRedialDelay)
		ws, _, err = websocket.Dial(ctx, url, &websocket.DialOptions{HTTPClient: client})
	}
	if err != nil {
		return fmt.Errorf("open bridge channel %s: %w", url, err)
	}
	ws.SetReadLimit(1 << 20)
	p.mu.Lock()
	ended := p.transport != session
	if !ended {
		p.channel = ws
	}
	constraints := p.constraints
	p.mu.Unlock()
	if ended {
		_ = ws.CloseNow()
		return nil
	}
	p.done.Go(func() {
		for {
			_, raw, err := ws.Read(p.ctx)
			if err != nil {
				return
			}
			p.bridgeMessage(raw)
		}
	})
	return p.sendInitialMessages(constraints)
}

func (p *Participant) sendInitialMessages(constraints map[string]any) error {
	if constraints == nil {
		constraints = map[string]any{
			"colibriClass": receiverConstraints, "lastN": -1, "defaultConstraints": map[string]any{"maxHeight": 720},
		}
	}
	if p.cfg.Muted && len(p.cfg.SSRCs.Video) > 0 {
		if err := p.Bridge(map[string]any{
			"colibriClass": "SourceVideoTypeMessage", "sourceName": p.Endpoint() + "-v0", "videoType": "none",
		}); err != nil {
			return err
		}
	}
	return p.Bridge(constraints)
}

const receiverConstraints = "ReceiverVideoConstraints"

// RequestVideo sets the receiver constraints: a height per endpoint for some cameras, and a default for all others.
func (p *Participant) RequestVideo(height int, overrides map[string]int) error {
	constraints := map[string]any{}
	for endpoint, h := range overrides {
		constraints[endpoint+"-v0"] = map[string]any{"maxHeight": h}
	}
	return p.Bridge(map[string]any{
		"colibriClass": receiverConstraints, "lastN": -1, "defaultConstraints": map[string]any{"maxHeight": height}, "constraints": constraints,
	})
}

// Bridge sends a JSON message on the bridge channel. Receiver constraints are sent again when the channel reopens, as clients do.
func (p *Participant) Bridge(message any) error {
	raw, err := json.Marshal(message)
	if err != nil {
		return err
	}
	p.mu.Lock()
	ws, dataChannel := p.channel, p.dataChannel
	if m, ok := message.(map[string]any); ok && m["colibriClass"] == receiverConstraints {
		p.constraints = m
	}
	p.mu.Unlock()
	if dataChannel != nil {
		_, err := dataChannel.WriteDataChannel(raw, true)
		return err
	}
	if ws == nil {
		return fmt.Errorf("send on the bridge channel: it is not open")
	}
	return ws.Write(p.ctx, websocket.MessageText, raw)
}

func (p *Participant) bridgeMessage(raw []byte) {
	var m struct {
		Class  string    `json:"colibriClass"`
		Mapped []Mapping `json:"mappedSources"`
	}
	if err := json.Unmarshal(raw, &m); err != nil {
		return
	}
	p.mu.Lock()
	switch m.Class {
	case "VideoSourcesMap", "AudioSourcesMap":
		for _, x := range m.Mapped {
			p.maps[x.SSRC] = x
		}
	}
	p.mu.Unlock()
	if p.cfg.OnBridge != nil {
		p.cfg.OnBridge(raw)
	}
	p.notify()
}
