// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/etcdops/etcdops/internal/config"
)

// maxDiscovered is the maximum number of discovered endpoints, and of peer URLs. etcd recommends
// at most seven members.
const maxDiscovered = 64

// discover keeps a new member list, and uses its client URLs as endpoints if that is configured.
func (c *Cluster) discover(list *MemberList) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.list = list
	if c.closed || !c.cfg.Discover {
		return
	}
	var found []string
	for _, member := range list.Members {
		for _, advertised := range member.ClientURLs {
			if slices.Contains(c.cfg.Endpoints, advertised) {
				continue
			}
			u, err := c.policy.accept(advertised, c.isLocal(member.ID))
			if err == nil {
				isSame := func(e string) bool { return strings.EqualFold(e, u.String()) }
				if slices.ContainsFunc(found, isSame) || slices.ContainsFunc(c.cfg.Endpoints, isSame) {
					continue
				}
				err = c.add(u, member.ID, len(found))
			}
			if err == nil {
				found = append(found, u.String())
			} else if !c.refused[advertised] && len(c.refused) < maxDiscovered {
				c.refused[advertised] = true
				c.log.Warn("client URL in the member list is not used", "member", FormatID(member.ID), "advertised", fmt.Sprintf("%.200q", advertised), "reason", err)
			}
		}
	}
	for _, gone := range c.discovered {
		if !slices.Contains(found, gone) {
			c.clients[gone].Close()
			delete(c.clients, gone)
			delete(c.served, gone)
			delete(c.down, gone)
			delete(c.stalled, gone)
		}
	}
	c.discovered = found
}

// add adds the client of a discovered URL, unless there is one already.
func (c *Cluster) add(u *url.URL, member uint64, found int) error {
	old := c.clients[u.String()]
	switch {
	case found == maxDiscovered:
		return fmt.Errorf("there are already %d discovered URLs", maxDiscovered)
	case old != nil && old.member == member:
		return nil
	}
	client := c.newClient(u.String(), c.allows(member))
	if old != nil {
		old.Close()
	}
	client.member = member
	c.clients[u.String()] = client
	return nil
}

// allows returns a check of the addresses that a member's URLs lead to.
func (c *Cluster) allows(member uint64) func(netip.Addr) error {
	return func(addr netip.Addr) error {
		c.mu.Lock()
		defer c.mu.Unlock()
		return c.policy.address(addr, c.isLocal(member))
	}
}

// isLocal says whether a member runs on this host: it answered at a loopback endpoint, or another
// one did and all members only use loopback addresses among each other, as on a laptop.
func (c *Cluster) isLocal(member uint64) bool {
	isRemote := func(u string) bool { return !isLoopback(u) }
	answered := false
	for endpoint, id := range c.served {
		if !isRemote(endpoint) {
			answered = true
			if id == member {
				return true
			}
		}
	}
	return answered && c.list != nil && !slices.ContainsFunc(c.list.Members, func(m Member) bool {
		return len(m.PeerURLs) == 0 || slices.ContainsFunc(m.PeerURLs, isRemote)
	})
}

// policy decides which advertised URLs may be used. Everybody who can add a member controls the
// member list, so it must not lead the exporter with its client certificate to another service.
type policy struct {
	scheme   string         // https as soon as one configured endpoint uses TLS
	prefixes []netip.Prefix // allow_cidrs; empty: any
}

func newPolicy(cfg *config.Cluster) policy {
	p := policy{scheme: "http", prefixes: cfg.AllowCIDRs}
	if slices.ContainsFunc(cfg.Endpoints, usesTLS) {
		p.scheme = "https"
	}
	return p
}

// hostName matches host names that may be advertised. They become part of a label.
var hostName = regexp.MustCompile(`^[a-z0-9_]([a-z0-9_.-]{0,251}[a-z0-9_])?$`)

// accept checks an advertised client URL and normalizes it. local says that its member runs on
// this host.
func (p policy) accept(advertised string, local bool) (*url.URL, error) {
	if isSocket(advertised) {
		return nil, errors.New("a unix socket is only used if it is a configured endpoint")
	}
	u, err := url.Parse(advertised)
	if err != nil {
		return nil, errors.New("invalid URL")
	}
	port, portErr := strconv.ParseUint(u.Port(), 10, 16)
	switch {
	case u.Scheme != p.scheme:
		return nil, fmt.Errorf("the scheme must be %s to match the configured endpoints", p.scheme)
	case u.User != nil:
		return nil, errors.New("the URL contains a user name")
	case portErr != nil || port == 0 || strings.Trim(u.Path, "/") != "" || u.RawQuery != "" || u.Fragment != "":
		return nil, errors.New("the URL is not of the form scheme://host:port")
	}
	host := plainHost(u)
	switch addr, err := netip.ParseAddr(host); {
	case err == nil:
		if err := p.address(addr, local); err != nil {
			return nil, err
		}
		host = addr.Unmap().WithZone("").String()
	case !hostName.MatchString(host):
		return nil, errors.New("invalid host")
	case !local && isLoopbackHost(host):
		return nil, fmt.Errorf("%w: loopback address of another host", errForbidden)
	}
	return &url.URL{Scheme: u.Scheme, Host: net.JoinHostPort(host, strconv.FormatUint(port, 10))}, nil
}

// address checks an address, as advertised or as a name was resolved.
func (p policy) address(addr netip.Addr, local bool) error {
	addr = addr.Unmap().WithZone("")
	switch {
	case addr.IsUnspecified():
		return fmt.Errorf("%w: unspecified address", errForbidden)
	case addr.IsLinkLocalUnicast(), addr.IsMulticast():
		return fmt.Errorf("%w: link-local or multicast", errForbidden)
	case addr.IsLoopback() && !local:
		return fmt.Errorf("%w: loopback address of another host", errForbidden)
	case len(p.prefixes) > 0 && !slices.ContainsFunc(p.prefixes, func(n netip.Prefix) bool { return n.Contains(addr) }):
		return fmt.Errorf("%w: outside allow_cidrs", errForbidden)
	}
	return nil
}

// plainHost returns a URL's host in lower case, without trailing dots.
func plainHost(u *url.URL) string { return strings.ToLower(strings.TrimRight(u.Hostname(), ".")) }

// isLoopback says whether the host of a URL is a loopback address, or the URL is a unix socket.
func isLoopback(raw string) bool {
	u, err := url.Parse(raw)
	return isSocket(raw) || err == nil && isLoopbackHost(plainHost(u))
}

func isLoopbackHost(host string) bool {
	addr, err := netip.ParseAddr(host)
	return host == "localhost" || strings.HasSuffix(host, ".localhost") || err == nil && addr.Unmap().IsLoopback()
}
