package node

import (
	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/node/media/interpreter"
	"github.com/atoll-mesh/atoll/node/whiteboard"
)

// features are those of every node.
var features = []feature.Open{
	feature.OfParts("drawings", whiteboard.Parts),
	feature.OfParts("interpreters", interpreter.Parts),
}
