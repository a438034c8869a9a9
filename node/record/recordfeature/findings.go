package recordfeature

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/record/archive"
)

const maxExamples = 3

func examples(all []string) string {
	text := strings.Join(all[:min(len(all), maxExamples)], "; ")
	if len(all) > maxExamples {
		text += fmt.Sprintf("; and %d more", len(all)-maxExamples)
	}
	return text
}

func checkBucket(s archive.Findings) (all []doctor.Check) {
	warn := func(applies bool, text, remedy string) {
		if applies {
			all = append(all, doctor.Check{Status: doctor.Warn, Text: text, Remedy: remedy})
		}
	}
	const versionRights = "allow the key s3:ListBucketVersions and s3:DeleteObjectVersion"
	warn(s.ObjectLock, "the bucket has object lock: a recording cannot be deleted while it is retained or on hold",
		"use a bucket without it, or a retention that is shorter than --recordings-max-age")
	warn(s.Kept != "" && !s.ObjectLock, "recordings cannot be deleted: "+s.Kept, versionRights)
	warn(s.NoVersions != "", "the bucket keeps versions that the key cannot list, so some may outlast a deletion: "+s.NoVersions, versionRights)
	if s.Versioned && all == nil {
		all = append(all, doctor.Check{Status: doctor.OK, Text: "the bucket keeps versions, and a deletion removes them too"})
	}
	warn(s.NoUploads != "", "unfinished uploads stay in the bucket, also after a deletion: "+s.NoUploads,
		"allow the key s3:ListBucketMultipartUploads and s3:AbortMultipartUpload, or add a lifecycle rule that aborts them after a day")
	warn(s.DeniesMissing, "the bucket answers 403 and not 404 for a missing file, which costs a listing each time", "allow the key s3:ListBucket without a condition")
	warn(s.Throttled, "the S3 service has asked this node to slow down, or was unavailable, within the last hour", "see the service's limits and status; the node repeats its requests")
	return all
}

func checkContents(s archive.Findings) (all []doctor.Check) {
	var deleting, foreign, unreadable, uploads []string
	for _, u := range s.Unreadable {
		unreadable = append(unreadable, u.Error())
	}
	for _, u := range s.Uploads {
		uploads = append(uploads, u.ID)
	}
	for _, id := range slices.Sorted(maps.Keys(s.Deleting)) {
		deleting = append(deleting, id+": "+s.Deleting[id])
	}
	for _, origin := range slices.Sorted(maps.Keys(s.Foreign)) {
		foreign = append(foreign, fmt.Sprintf("%d of %s", s.Foreign[origin], origin))
	}
	add := func(status doctor.Status, items []string, text, remedy string) {
		if len(items) > 0 {
			all = append(all, doctor.Check{Status: status, Text: text + ": " + examples(items), Remedy: remedy})
		}
	}
	add(doctor.Fail, deleting, "deletions are not finished", "remove the cause; the node keeps trying, and `atoll recordings delete ID` tries at once")
	add(doctor.Warn, unreadable, "files in the store are unreadable, so their recordings may not be listed, played or deleted",
		"restore the files, or remove the recordings' folders from the store")
	add(doctor.Warn, s.Unusable, "files in the spool are unreadable, so their recordings are not stored",
		"move the files of those recordings out of the spool; each .webm plays by itself")
	if s.LastCut != "" {
		add(doctor.Warn, []string{s.LastCut}, "the disk has cut a recording short", "free space on the disk of --data")
	}
	add(doctor.Warn, foreign, "the store has recordings of another cluster, which this one never deletes",
		"give each cluster its own folder or prefix; if they are this cluster's from an earlier secret or domain, name that in --recordings-adopt")
	add(doctor.Warn, s.Hidden, "the bucket still has versions of deleted recordings", "run `atoll recordings delete ID` for each, or add a lifecycle rule that expires noncurrent versions")
	add(doctor.Warn, uploads, "the bucket has unfinished uploads that no node continues", "add a lifecycle rule that aborts them after a day")
	if s.Unexamined != nil {
		all = append(all, doctor.Check{Status: doctor.Warn, Text: "the recordings in the store were not examined: " + s.Unexamined.Error(), Remedy: "try again; a large store is quicker the second time"})
	}
	return all
}
