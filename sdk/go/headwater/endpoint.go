package headwater

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
)

const defaultPort = "7650"

// parseEndpoint returns the addresses as host:port. TLS applies to all of them or to none.
func parseEndpoint(config Config) (addresses []string, useTLS bool, err error) {
	if strings.Contains(config.Endpoint, "@") {
		// The message does not quote the endpoint, because the part before @ may be a password.
		return nil, false, errors.New("headwater: the endpoint contains @; write host:port, and set Credentials")
	}
	schemes := map[string]bool{}
	remote := ""
	for entry := range strings.SplitSeq(config.Endpoint, ",") {
		scheme, host, port, err := parseAddress(strings.TrimSpace(entry))
		if err != nil {
			return nil, false, err
		}
		schemes[scheme] = true
		addresses = append(addresses, net.JoinHostPort(host, port))
		if !isLoopback(host) {
			remote = host
		}
	}
	useTLS = schemes["https"] || config.CAFile != "" || config.ClientCertFile != ""
	if useTLS && schemes["http"] {
		return nil, false, fmt.Errorf("headwater: the endpoint %q has the scheme http, "+
			"but a CA file, a certificate or another address requires TLS; write https", config.Endpoint)
	}
	if !useTLS && remote != "" && config.Credentials != nil && !config.TLSTerminatedElsewhere {
		return nil, false, fmt.Errorf("headwater: credentials are sent to %s only over TLS; "+
			"name a CA file, write https://, or set TLSTerminatedElsewhere", remote)
	}
	return addresses, useTLS, nil
}

func isLoopback(host string) bool {
	return strings.EqualFold(host, "localhost") || net.ParseIP(host).IsLoopback()
}

func parseAddress(entry string) (scheme, host, port string, err error) {
	authority := entry
	if before, after, found := strings.Cut(entry, "://"); found {
		if scheme, authority = strings.ToLower(before), after; scheme != "http" && scheme != "https" {
			return "", "", "", fmt.Errorf("headwater: the endpoint %q has the scheme %s; write http or https", entry, scheme)
		}
	}
	authority = strings.TrimRight(authority, "/")
	if _, err := netip.ParseAddr(authority); err == nil {
		return scheme, authority, defaultPort, nil
	}
	parsed, err := url.Parse("//" + authority)
	if err == nil && parsed.Host == authority && parsed.Hostname() != "" && !strings.HasSuffix(authority, ":") {
		port = cmp.Or(parsed.Port(), defaultPort)
		if number, err := strconv.ParseUint(port, 10, 16); err == nil && number > 0 {
			return scheme, parsed.Hostname(), port, nil
		}
	}
	return "", "", "", fmt.Errorf("headwater: the endpoint %q is not host:port with a port from 1 to 65535", entry)
}
