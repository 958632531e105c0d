// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"cmp"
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

// maxDiscovered limits both the number of discovered endpoints and the number of peer URLs. etcd
// recommends at most seven members.
const maxDiscovered = 64

// discover stores a new member list. If discovery is enabled, it updates the endpoints to match the
// client URLs in the list.
func (c *Cluster) discover(list *MemberList) {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.lastList = list
	if c.closed || !c.cfg.Discover {
		return
	}

	var found []string
	for _, member := range list.Members {
		if c.hasConfiguredEndpoint(member.ID) {
			continue
		}

		for _, advertised := range member.ClientURLs {
			endpoint, err := c.discoverURL(member.ID, advertised, found)
			if err != nil {
				c.logRefused(member.ID, advertised, err)
			} else if endpoint != "" {
				found = append(found, endpoint)
				c.memberNames[endpoint] = cmp.Or(c.memberNames[endpoint], member.Name)
			}
		}
	}

	for _, endpoint := range c.discovered {
		if !slices.Contains(found, endpoint) {
			c.removeEndpoint(endpoint)
		}
	}
	c.discovered = found
}

// hasConfiguredEndpoint reports whether a member is the only one that responds at a configured endpoint, whose URL
// may differ from the ones that the member advertises. The caller must hold c.mu.
func (c *Cluster) hasConfiguredEndpoint(member uint64) bool {
	return slices.ContainsFunc(c.cfg.Endpoints, func(endpoint string) bool {
		return c.lastMember[endpoint] == member && !c.isLoadBalancer[endpoint]
	})
}

// discoverURL validates an advertised client URL, creates a client for it, and returns the normalized URL.
// It returns "" if the URL is a configured endpoint or is already in found. The caller must hold c.mu.
func (c *Cluster) discoverURL(member uint64, advertised string, found []string) (string, error) {
	if slices.Contains(c.cfg.Endpoints, advertised) {
		return "", nil
	}

	u, err := c.policy.validateURL(advertised, c.isLocal(member))
	if err != nil {
		return "", err
	}

	// The normalized URL may turn out to be a duplicate.
	isSame := func(e string) bool { return strings.EqualFold(e, u.String()) }
	if slices.ContainsFunc(found, isSame) || slices.ContainsFunc(c.cfg.Endpoints, isSame) {
		return "", nil
	}

	if err := c.addDiscovered(u, member, len(found)); err != nil {
		return "", err
	}
	return u.String(), nil
}

// removeEndpoint closes an endpoint's client and discards its state. The caller must hold c.mu.
func (c *Cluster) removeEndpoint(endpoint string) {
	c.clients[endpoint].Close()
	delete(c.clients, endpoint)
	delete(c.lastMember, endpoint)
	delete(c.memberNames, endpoint)
	delete(c.lastOutcome, endpoint)
	delete(c.isLoadBalancer, endpoint)
}

// logRefused logs why an advertised URL is not used. Each URL is logged only once, up to a total of
// maxDiscovered URLs. The caller must hold c.mu.
func (c *Cluster) logRefused(member uint64, advertised string, reason error) {
	if c.loggedRefusals[advertised] || len(c.loggedRefusals) >= maxDiscovered {
		return
	}

	c.loggedRefusals[advertised] = true
	c.log.Warn("client URL in the member list is not used",
		"member", FormatID(member), "advertised", fmt.Sprintf("%.200q", advertised), "reason", reason)
}

// addDiscovered creates a client for a discovered URL unless the URL already has a client for the same
// member. count is the number of URLs discovered so far. The caller must hold c.mu.
func (c *Cluster) addDiscovered(u *url.URL, member uint64, count int) error {
	old := c.clients[u.String()]
	switch {
	case count == maxDiscovered:
		return fmt.Errorf("there are already %d discovered URLs", maxDiscovered)
	case old != nil && old.advertisedBy == member:
		return nil
	}

	client := c.newClient(u.String(), c.addressValidator(member))
	if old != nil {
		old.Close()
	}
	client.advertisedBy = member
	c.clients[u.String()] = client
	return nil
}

// addressValidator returns a function that validates the addresses to which a member's URLs resolve.
func (c *Cluster) addressValidator(member uint64) func(netip.Addr) error {
	return func(addr netip.Addr) error {
		c.mu.Lock()
		defer c.mu.Unlock()
		return c.policy.validateAddress(addr, c.isLocal(member))
	}
}

// isLocal reports whether a member runs on this host. A member is local if it responded at a loopback
// endpoint. If any member did and all peer URLs are loopback addresses, as in a development cluster, all
// members are local. The caller must hold c.mu.
func (c *Cluster) isLocal(member uint64) bool {
	anyLocal := false
	for endpoint, id := range c.lastMember {
		if !isLoopback(endpoint) {
			continue
		}
		if id == member {
			return true
		}
		anyLocal = true
	}

	return anyLocal && c.lastList != nil && !slices.ContainsFunc(c.lastList.Members, mayBeRemote)
}

// mayBeRemote reports whether a member's peer URLs are missing or include a non-loopback address.
func mayBeRemote(m Member) bool {
	isRemote := func(u string) bool { return !isLoopback(u) }
	return len(m.PeerURLs) == 0 || slices.ContainsFunc(m.PeerURLs, isRemote)
}

// discoveryPolicy decides which advertised URLs may be used. Anyone who can add a member controls the member list,
// so without these checks they could make this process present its client certificate to an arbitrary
// service.
type discoveryPolicy struct {
	scheme   string         // https if any configured endpoint uses TLS
	prefixes []netip.Prefix // allow_cidrs; empty allows any address
}

func newPolicy(cfg *config.Cluster) discoveryPolicy {
	p := discoveryPolicy{scheme: "http", prefixes: cfg.AllowCIDRs}
	if slices.ContainsFunc(cfg.Endpoints, usesTLS) {
		p.scheme = "https"
	}
	return p
}

// hostName matches the host names that a member may advertise. It is strict because the names end up in
// label values.
var hostName = regexp.MustCompile(`^[a-z0-9_]([a-z0-9_.-]{0,251}[a-z0-9_])?$`)

// validateURL validates an advertised client URL and returns it in normalized form. local is true if the
// member runs on this host.
func (p discoveryPolicy) validateURL(advertised string, local bool) (*url.URL, error) {
	if isSocket(advertised) {
		return nil, errors.New("a unix socket is only used if it is a configured endpoint")
	}

	u, err := url.Parse(advertised)
	if err != nil {
		return nil, errors.New("invalid URL")
	}

	port, portErr := strconv.ParseUint(u.Port(), 10, 16)
	hasPort := portErr == nil && port != 0
	endsAfterPort := strings.Trim(u.Path, "/") == "" && u.RawQuery == "" && u.Fragment == ""
	switch {
	case u.Scheme != p.scheme:
		return nil, fmt.Errorf("the scheme must be %s to match the configured endpoints", p.scheme)
	case u.User != nil:
		return nil, errors.New("the URL contains a username")
	case !hasPort || !endsAfterPort:
		return nil, errors.New("the URL is not of the form scheme://host:port")
	}

	host := plainHost(u)
	addr, err := netip.ParseAddr(host)
	isIP := err == nil
	switch {
	case isIP:
		if err := p.validateAddress(addr, local); err != nil {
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

// validateAddress validates an IP address that was advertised or that a host name resolved to.
func (p discoveryPolicy) validateAddress(addr netip.Addr, local bool) error {
	addr = addr.Unmap().WithZone("")
	contains := func(prefix netip.Prefix) bool { return prefix.Contains(addr) }

	switch {
	case addr.IsUnspecified():
		return fmt.Errorf("%w: unspecified address", errForbidden)
	case addr.IsLinkLocalUnicast(), addr.IsMulticast():
		return fmt.Errorf("%w: link-local or multicast", errForbidden)
	case addr.IsLoopback() && !local:
		return fmt.Errorf("%w: loopback address of another host", errForbidden)
	case len(p.prefixes) > 0 && !slices.ContainsFunc(p.prefixes, contains):
		return fmt.Errorf("%w: outside allow_cidrs", errForbidden)
	}
	return nil
}

// plainHost returns a URL's host in lowercase, without trailing dots.
func plainHost(u *url.URL) string { return strings.ToLower(strings.TrimRight(u.Hostname(), ".")) }

// isLoopback reports whether a URL refers to a loopback address or a Unix socket.
func isLoopback(raw string) bool {
	if isSocket(raw) {
		return true
	}

	u, err := url.Parse(raw)
	return err == nil && isLoopbackHost(plainHost(u))
}

func isLoopbackHost(host string) bool {
	if host == "localhost" || strings.HasSuffix(host, ".localhost") {
		return true
	}

	addr, err := netip.ParseAddr(host)
	return err == nil && addr.Unmap().IsLoopback()
}
