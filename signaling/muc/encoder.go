package muc

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/signaling/module"
)

// encoderHost is the label below the domain at which encoders have their JIDs. No client can bind a JID there.
const encoderHost = "encoder."

// EncoderJID returns the full JID of an encoder. Those with one stream key share a bare JID, so a ban holds for the key.
func EncoderJID(domain, streamKey, nick string) string {
	sum := sha256.Sum256([]byte("encoder " + streamKey))
	return hex.EncodeToString(sum[:8]) + "@" + encoderHost + domain + "/" + nick
}

func (r *Room) isEncoder(jid string) bool {
	_, host, _ := strings.Cut(bareJID(jid), "@")
	domain, ok := strings.CutPrefix(host, encoderHost)
	return ok && domain == r.cfg.Domain
}

// replaceStreamKey follows the kick of an encoder, which would otherwise reconnect by itself.
func (r *Room) replaceStreamKey(effects []Effect, now time.Time) []Effect {
	kicked := !r.encoderKickedAt.IsZero()
	r.encoderKickedAt = time.Time{}
	if !kicked || !r.isSequencer || len(r.roster.order) == 0 {
		return effects
	}
	return r.commit(effects, now, module.ReplaceStreamKey(now, r.forModules()))
}
