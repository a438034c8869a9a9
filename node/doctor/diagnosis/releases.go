package diagnosis

import (
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/signaling/module"
)

// ignoredSettings lists the settings of room modules that running members are too old for.
func ignoredSettings(settings module.Settings, members []member.Member) (all []doctor.IgnoredSetting) {
	for _, m := range members {
		if m.Self || m.State == member.Dead || m.State == member.Left {
			continue
		}
		for _, name := range module.All.Ignored(settings, int(m.Newest)) {
			all = append(all, doctor.IgnoredSetting{Node: string(m.Name), Setting: name})
		}
	}
	return all
}
