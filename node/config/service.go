package config

import (
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
)

// service is the user that runs the node whose settings root inspects.
type service struct {
	name     string
	uid, gid uint32
}

// installedService returns the user of that name, or nil if it does not exist.
func installedService(name string) *service {
	found, err := user.Lookup(name)
	if err != nil {
		return nil
	}
	uid, errUID := strconv.ParseUint(found.Uid, 10, 32)
	gid, errGID := strconv.ParseUint(found.Gid, 10, 32)
	if errUID != nil || errGID != nil {
		return nil
	}
	return &service{found.Username, uint32(uid), uint32(gid)}
}

// warnIfServiceCannotRead warns root, who can read everything, of a file that the service cannot read.
func (c *Config) warnIfServiceCannotRead(name, path string) {
	if c.service == nil || name == "secret-file" { // the unit passes this one as a credential
		return
	}
	if folder := c.service.blockedFolder(path); folder != "" {
		c.Warnings = append(c.Warnings, fmt.Sprintf("%s: the service cannot read %s, because it may not enter %s: install -o %s -m 600 %[2]s /etc/atoll/",
			c.where(name), path, folder, c.service.name))
	} else if !c.service.may(path, mayRead) {
		c.Warnings = append(c.Warnings, fmt.Sprintf("%s: the service cannot read %s: chown %s %[2]s", c.where(name), path, c.service.name))
	}
}

// Permission bits of "others".
const (
	mayRead  os.FileMode = 0o4
	mayEnter os.FileMode = 0o1
)

// blockedFolder returns an ancestor folder of a file that the service cannot enter, or "" for none.
func (s *service) blockedFolder(path string) string {
	path, _ = filepath.Abs(path)
	target, _ := filepath.EvalSymlinks(path) // "" on failure, which has no ancestors
	for _, candidate := range []string{path, target} {
		for folder := filepath.Dir(candidate); folder != filepath.Dir(folder); folder = filepath.Dir(folder) {
			if folder == "/home" || !s.may(folder, mayEnter) { // the unit has ProtectHome
				return folder
			}
		}
	}
	return ""
}

// may checks only the permission bits, and returns true if it cannot tell.
func (s *service) may(path string, needed os.FileMode) bool {
	info, err := os.Stat(path)
	if err != nil {
		return true
	}
	switch owner, ok := info.Sys().(*syscall.Stat_t); {
	case !ok:
		return true
	case owner.Uid == s.uid:
		needed <<= 6
	case owner.Gid == s.gid:
		needed <<= 3
	}
	return info.Mode().Perm()&needed != 0
}
