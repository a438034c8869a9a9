//go:build lab && linux

package lab_test

import (
	"flag"
	"time"
)

// Flags vary a measurement. None decides whether a test runs: build tags do.
var (
	killsFlag      = flag.Int("lab.kills", 1, "how often a node is killed")
	runsFlag       = flag.Int("lab.runs", 10, "calls per case of TestPlantedCauses and TestAudioRepair")
	suspensionFlag = flag.Duration("lab.suspension", 0, "minimum time for which TestNodeSuspended stops a node")
	lastsFlag      = flag.Duration("lab.lasts", 3*time.Minute, "duration of TestLastingMeeting and TestLossyRegions")
	sharesFlag     = flag.Duration("lab.shares", 15*time.Second, "how long two releases share a room")
	engineFlag     = flag.String("lab.engine", "", "browser behind an impaired downlink: firefox, or Chromium when empty")
	codecFlag      = flag.String("lab.codec", "VP8", "video codec on an impaired downlink")
	fallsFlag      = flag.Int("lab.falls", 3, "how often the downlink's bandwidth falls")
	rembFlag       = flag.Bool("lab.remb", false, "leave the receiver of TestRecovery only REMB")
	beforeFlag     = flag.Duration("lab.before", 5*time.Second, "time before the congestion in TestThinLine")
	thinFlag       = flag.Duration("lab.thin", 12*time.Second, "duration of the congestion in TestThinLine")
	lossyFlag      = flag.Duration("lab.lossy", 18*time.Second, "measuring window of TestBadLines")
	settlesFlag    = flag.Duration("lab.settles", 2*time.Second, "age of a call when TestAudioRepair starts to measure")
	sizesFlag      = flag.Int("lab.sizes", 0, "how often TestCodecs switches layers up and down, if not 0")
	lossFlag       = flag.Float64("lab.loss", 0, "downlink loss while TestCodecs switches layers")
)
