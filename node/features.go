package node

import "github.com/atoll-mesh/atoll/node/feature"

// features are those of every node.
var features = []feature.Open{}
