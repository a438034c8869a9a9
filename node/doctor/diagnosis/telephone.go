package diagnosis

import "github.com/atoll-mesh/atoll/node/doctor"

func (c *Collector) telephone() doctor.Telephone {
	status := c.SIP.Status()
	if status == nil {
		return doctor.Telephone{}
	}
	f := doctor.Telephone{
		Err: status.Error, MediaPorts: status.MediaPorts.String(), MaxCalls: status.MediaPorts.Calls(), Unlisted: status.LastUnlisted,
		HasNumbers: len(c.Settings().Telephone.Numbers) > 0,
	}
	for _, t := range status.Trunks {
		f.Trunks = append(f.Trunks, doctor.Trunk{
			Name: t.Name, Registration: string(t.Registration), RegistrationErr: t.RegistrationError, IsRefused: t.IsRefused,
			Calls: t.Calls, Answered: t.Answered, Busy: t.Busy, Incompatibility: t.Incompatibility,
			WithoutAudio: t.RecentWithoutAudio, Recent: t.Recent, RefusedAudioFrom: t.RefusedAudioFrom, LacksKeys: t.LacksKeys,
		})
	}
	return f
}
