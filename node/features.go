package node

import (
	"github.com/atoll-mesh/atoll/node/audit/auditfeature"
	"github.com/atoll-mesh/atoll/node/calls/callsfeature"
	"github.com/atoll-mesh/atoll/node/caption/captionfeature"
	"github.com/atoll-mesh/atoll/node/data/datafeature"
	"github.com/atoll-mesh/atoll/node/data/expiryfeature"
	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/node/gateway/c2s"
	"github.com/atoll-mesh/atoll/node/gateway/captioner"
	"github.com/atoll-mesh/atoll/node/gateway/phone"
	"github.com/atoll-mesh/atoll/node/gateway/whep"
	"github.com/atoll-mesh/atoll/node/gateway/whip"
	"github.com/atoll-mesh/atoll/node/login/leavefeature"
	"github.com/atoll-mesh/atoll/node/media/interpreter"
	"github.com/atoll-mesh/atoll/node/mesh/foundingfeature"
	"github.com/atoll-mesh/atoll/node/record/recordfeature"
	"github.com/atoll-mesh/atoll/node/registry/registryfeature"
	"github.com/atoll-mesh/atoll/node/webhook/webhookfeature"
	"github.com/atoll-mesh/atoll/node/whiteboard"
)

// features are those of every node. Their parts run in this order within a phase, and they stop in it.
var features = []feature.Open{
	datafeature.Open,
	foundingfeature.Open,
	registryfeature.Open,
	leavefeature.Open,
	expiryfeature.Open,
	auditfeature.Open,
	callsfeature.Open,
	captionfeature.Open,
	recordfeature.Open,  // after the captions
	webhookfeature.Open, // after the recordings, whose last events it sends
	whep.Open,           // after the recordings
	whip.Open,
	phone.Open, // after the encoders
	captioner.Open,
	c2s.Open,
	feature.OfParts("drawings", whiteboard.Parts),
	feature.OfParts("interpreters", interpreter.Parts),
}
