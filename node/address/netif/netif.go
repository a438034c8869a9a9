// Package netif reads the machine's network interfaces for node/address: their addresses and address flags,
// their carrier state, and which of them has the default route. It sends no packets.
//
// On Linux it queries the kernel over netlink. On other systems it uses package net, which reports neither routes nor
// address flags.
package netif
