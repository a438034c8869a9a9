// Package telephone tests dial-in at real nodes against baresip, SIPp and Kamailio from Debian.
//
// The nodes are in one region of the lab and the carrier in another. Each meeting has a host that plays a tone and
// measures what it hears. SIPp echoes the audio that it gets, so a host that hears its own tone has proved both directions.
package telephone
