package doctor

import "time"

// IgnoredSetting is a setting of this node that a member's older release does not have.
type IgnoredSetting struct{ Node, Setting string }

func checkReleases(_ time.Time, f Facts) []Check {
	var all []Check
	for _, s := range f.IgnoredSettings {
		all = append(all, Check{
			Status: Fail, Text: s.Node + " runs a release without --" + s.Setting + ": it does not apply to rooms that only such nodes hold",
			Remedy: "upgrade or stop that node",
		})
	}
	for _, node := range f.WithoutStoredRooms {
		all = append(all, Check{
			Status: Fail, Text: node + " runs a release without stored rooms: their hosts and access do not apply to those who join there",
			Remedy: "upgrade or stop that node; no room can be stored until then",
		})
	}
	return all
}
