// Package archive keeps recordings from their first byte until they are deleted, and serves them at every node.
//
// A part is written to the node's spool (package spool). When it is closed, or found after a crash, a job finishes it and follows the plan of package
// reconcile until the recording is one file in a store (package storage). A step that fails is repeated for ever, at intervals that grow to 30 s, or
// to an hour for a join. Meanwhile the recording is served from the spool.
//
// A job waits 10 s before it stores a recording that has not ended, because another node may take over, and as long after the start of the node,
// which may not know its peers yet. Whenever a peer appears, the two compare their recordings, which brings in late parts and missed deletions.
//
// # Routes
//
//	GET /api/v1/recordings/<token>/info.json        {"id","room","title","state","started","seconds","bytes","expires","mp4","grid","converted","play"}
//	GET /api/v1/recordings/<token>/video.webm       like the MP4 if an encoder's video must be added (package render)
//	GET /api/v1/recordings/<token>/video.mp4        202 with Retry-After while this node exports it; 501 if it cannot; ?layout=grid
//	GET /api/v1/recordings/<token>/speakers.vtt
//	GET /api/v1/recordings/<token>/captions.vtt     without a cue if there were no captions
//	GET /api/v1/recordings/<token>/timeline.jsonl
//
// If the recording is kept in several copies, info.json lists them as "copies":[{"copy","seconds","bytes"}], and ?copy= chooses one for any file.
//
// Files are served with single ranges, and as attachments with ?download. The state is "recording", "storing" while parts are finished or joined,
// and "ready" as soon as one file has it all, even if that is still in a spool. The status is 403 for a bad or revoked token (package sharelink), 410 for an
// expired one, 404 for an unknown or deleted recording, 409 for a file of one that goes on, and 503 if its holder may be unreachable. The token is
// the only credential, so every origin may read. Every request also passes the [Guard], at a node that redirects it too: 401 says that the link needs a
// login.
//
// # The cluster
//
// No node knows all recordings, and no node knows whether its store is shared, so each question goes to every live node by node/mesh/rpc,
// which also carries the files.
//
// A node without a store may open an archive with an empty [Location]. It records nothing and does not touch its disk, but
// serves links and the operator's requests from its peers. It exports nothing.
//
// Deleting leaves a tombstone at every node that answers, and in the stores that had the recording. A node that was away deletes its copies as soon
// as it finds one. A deletion is reported once no node that answers has a file left and every node that was known to hold one has answered. Until
// then the recording is listed as "deleting", and both the node that was asked and each node that failed try again, also after a restart.
//
// A recording that another cluster has put into the store (catalog.Ownership) is listed and served, but is never settled, deleted or given a tombstone.
// Nor is one deleted of which nothing but an unreadable record is known.
//
// Revoking a holder's links leaves a mark in every spool and store, and is repeated for the members that miss it. One node that knows of it is enough
// to refuse a link.
//
// # Region bindings
//
// A node tells a peer nothing of a recording whose room the peer may not carry, except that it exists. A node outside the room's regions redirects
// links to one inside, even if it shares the store. It may still delete the recording.
package archive
