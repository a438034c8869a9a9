package catalog

import (
	"slices"
	"strings"
)

// Origin names the cluster that made a copy: <fingerprint>@<domain>, or only the domain for a record without [Record.Cluster].
func (r Record) Origin() string {
	_, host, _ := strings.Cut(r.Room, "@")
	_, domain, _ := strings.Cut(host, ".") // without "conference"
	return Origin(r.Cluster, domain)
}

// Origin returns [Record.Origin] for the fingerprint of a cluster's secret, which may be "", and its domain.
func Origin(fingerprint, domain string) string {
	if fingerprint == "" {
		return domain
	}
	return fingerprint + "@" + domain
}

// Ownership tells a cluster's recordings from those that another has put into the same store.
type Ownership struct {
	Origins []string // that the cluster has or had
	Adopted []string // origins that its operator has named
	Nodes   []string // its members
}

// Foreign returns the origin of each recording of which no copy is the cluster's.
//
// A record without a fingerprint counts as the cluster's if its domain does. Where the records show that another cluster has the same domain, that is
// not enough.
func (o Ownership) Foreign(stored []Record) map[string]string {
	contested := make(map[string]bool) // domains
	isOwn := func(r Record) bool {
		origin := r.Origin()
		hasOwnOrigin := slices.Contains(o.Origins, origin) && !contested[origin]
		return hasOwnOrigin || slices.Contains(o.Nodes, r.Node) || slices.Contains(o.Adopted, origin)
	}
	for _, r := range stored {
		if r.Cluster != "" && !isOwn(r) {
			r.Cluster = ""
			contested[r.Origin()] = true
		}
	}
	foreign := make(map[string]string)
	for _, r := range stored {
		foreign[r.ID] = r.Origin()
	}
	for _, r := range stored {
		if isOwn(r) {
			delete(foreign, r.ID)
		}
	}
	return foreign
}
