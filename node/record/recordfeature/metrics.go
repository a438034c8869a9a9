package recordfeature

import "github.com/atoll-mesh/atoll/node/meter"

func (s *Service) metrics() meter.Group {
	all := meter.NewGroup("Recordings",
		"Only with `--recordings`, and `atoll_live_streams` only with `--ffmpeg`. A part is what one node records without a break.")
	if s.ffmpeg != nil {
		all.Gauge("atoll_live_streams", "Live streams that this node sends.", s.ffmpeg.Streams)
	}
	stats := s.Archive.Stats
	r := all.While(s.Archive.Enabled)
	r.Gauge("atoll_recordings_active", "Recordings that this node writes. Two nodes may write the same.", func() int { return stats().Writing })
	r.Gauge("atoll_recordings_waiting", "Closed parts in the spool.", func() int { return stats().Waiting })
	const waitHelp = "How long the oldest closed part has waited for the store. The time in which its recording goes on elsewhere does not count."
	r.Gauge("atoll_recordings_oldest_waiting_seconds", waitHelp, func() int { return int(stats().OldestWaiting.Seconds()) })
	r.Gauge("atoll_recordings_spool_bytes", "Size of the parts in the spool.", func() int { return int(stats().SpoolBytes) })
	r.Gauge("atoll_recordings_ready", "1 if this node can begin a recording, 0 if its disk is full or stalled.", func() int { return meter.Bool(s.Archive.Ready() == nil) })
	r.Gauge("atoll_recordings_unreadable", "Recordings in the store with a file that cannot be read, at this node's last listing.", func() int { return stats().Unreadable })
	r.Gauge("atoll_recordings_deletions_waiting", "Deletions that have failed, and that this node tries again.", func() int { return stats().Deleting })
	r.Gauge("atoll_recordings_store_bytes", "Size of the recordings in this node's store, if it has a limit.",
		func() int { return int(stats().StoreBytes) })
	r.Gauge("atoll_recordings_limit_bytes", "`recordings-max-size`, or 0.",
		func() int { return int(s.env.Config().Recordings.MaxSize) })
	r.Counter("atoll_recordings_evicted_total", "Recordings deleted for that limit before `recordings-max-age`, if set.",
		func() uint64 { return stats().Evicted })
	r.Counter("atoll_recordings_cut_short_total", "Parts that a full or failing disk has ended.",
		func() uint64 { return stats().CutShort })
	r.Counter("atoll_recordings_stored_total", "Recordings that this node has put into the store.", func() uint64 { return stats().Stored })
	r.Counter("atoll_recordings_stored_bytes_total", "Size of those recordings.", func() uint64 { return stats().StoredBytes })
	r.Counter("atoll_recordings_deleted_total", "Recordings deleted through this node, by the operator or by a limit.", func() uint64 { return stats().Deleted })
	r.Counter("atoll_recordings_failures_total", "Failed attempts to finish, join, store or delete a recording.", func() uint64 { return stats().Failures })
	return all
}
