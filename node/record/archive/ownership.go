package archive

import (
	"slices"
	"sync"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
)

// Origins stores every [catalog.Origin] that the cluster has had, so that its recordings stay its own after a change of
// the secret or the domain.
type Origins interface {
	All() []string
	// Add may fail silently, because the archive repeats it.
	Add(origins ...string)
}

// ownership tells this cluster's recordings from those of other clusters in a shared store.
type ownership struct {
	archive *Archive
	// foreignSamples holds one record of each other cluster that was seen, by origin. With them, the lookup of a single
	// recording comes to the same result as a full listing.
	foreignSamples *sync.Map
}

// currentOrigins returns the origins that mark a recording as this cluster's: one for the domain, and one per secret.
func (own ownership) currentOrigins() []string {
	a := own.archive
	origins := []string{a.cfg.Domain}
	for _, fingerprint := range identity.Fingerprints(a.cfg.Keyring.Secrets()) {
		origins = append(origins, catalog.Origin(fingerprint.String(), a.cfg.Domain))
	}
	return origins
}

func (own ownership) saveOrigins() {
	a := own.archive
	if a.cfg.Origins != nil {
		a.cfg.Origins.Add(own.currentOrigins()...)
	}
}

// foreign returns the origins of the recordings that are another cluster's, by ID. One with a part in this node's spool never is.
func (own ownership) foreign(stored []catalog.Record) map[string]string {
	a := own.archive
	o := catalog.Ownership{Origins: own.currentOrigins(), Adopted: a.state.Load().Adopt}
	if a.cfg.Origins != nil {
		o.Origins = append(o.Origins, a.cfg.Origins.All()...)
	}
	for _, m := range a.cfg.Cluster.Members() {
		o.Nodes = append(o.Nodes, string(m.Name))
	}
	var samples []catalog.Record
	for _, r := range own.foreignSamples.Range {
		sample, _ := r.(catalog.Record)
		samples = append(samples, sample)
	}
	foreign := o.Foreign(slices.Concat(stored, samples))
	delete(foreign, "") // the samples have no ID
	for _, r := range stored {
		if _, isForeign := foreign[r.ID]; isForeign && r.Cluster != "" {
			own.foreignSamples.LoadOrStore(r.Origin(), catalog.Record{Room: r.Room, Node: r.Node, Cluster: r.Cluster})
		}
	}
	for _, c := range a.spool.Copies("") {
		delete(foreign, c.ID)
	}
	return foreign
}
