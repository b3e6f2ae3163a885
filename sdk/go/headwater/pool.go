package headwater

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
)

const (
	responseBytesMax = 128 << 20
	targetPrefix     = "dns:///"
	// With gRPC's default buffer of 32 KiB, a large batch would take dozens of system calls.
	socketBufferBytes = 256 << 10
	// The HTTP/2 flow-control window. It can be large, because Headwater's own flow control limits
	// the streams already. With a fixed window, gRPC sends no pings to estimate the bandwidth.
	windowBytes = 16 << 20
)

// pool holds at most one connection for each address, and selects the address that all calls use.
type pool struct {
	addresses []string
	options   []grpc.DialOption
	loadTLS   func() (*tls.Config, error) // nil for plain text
	closed    chan struct{}
	// The client has credentials but no TLS, so it may connect only to loopback addresses.
	isLoopbackOnly bool

	mu         sync.Mutex
	security   credentials.TransportCredentials
	current    int
	conns      []*grpc.ClientConn // one for each address, then the one to the client's rack
	probedAt   time.Time
	searchedAt time.Time
}

type connection struct {
	*grpc.ClientConn
	index int
}

func (c connection) address() string {
	return strings.TrimPrefix(c.Target(), targetPrefix)
}

func newPool(config Config) (*pool, error) {
	addresses, useTLS, err := parseEndpoint(config)
	if err != nil {
		return nil, err
	}
	reconnect := backoff.Config{BaseDelay: backoffMin, Multiplier: 2, MaxDelay: backoffMax}
	p := &pool{
		addresses: addresses,
		options: []grpc.DialOption{
			grpc.WithDisableServiceConfig(),
			grpc.WithConnectParams(grpc.ConnectParams{Backoff: reconnect, MinConnectTimeout: config.RequestTimeout}),
			// A call's timeout detects a hanging broker only if the application waits that long.
			// Keepalive pings detect it even if the application cancels every call earlier.
			grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 15 * time.Second, Timeout: 5 * time.Second}),
			grpc.WithReadBufferSize(socketBufferBytes),
			grpc.WithWriteBufferSize(socketBufferBytes),
			grpc.WithStaticStreamWindowSize(windowBytes),
			grpc.WithStaticConnWindowSize(windowBytes),
			grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(responseBytesMax)),
		},
		closed:         make(chan struct{}),
		security:       insecure.NewCredentials(),
		conns:          make([]*grpc.ClientConn, len(addresses)+1),
		isLoopbackOnly: !useTLS && config.Credentials != nil && !config.TLSTerminatedElsewhere,
	}
	if config.ClientKeyFile != "" && config.ClientCertFile == "" {
		return nil, fmt.Errorf("headwater: the client key %s needs a client certificate", config.ClientKeyFile)
	}
	if useTLS {
		p.loadTLS = func() (*tls.Config, error) { return loadTLS(config) }
	}
	return p, p.reloadTLS()
}

func (p *pool) get() (connection, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.conns == nil {
		return connection{}, ErrClosed
	}
	if p.conns[p.current] == nil {
		conn, err := p.dial(p.addresses[p.current])
		if err != nil {
			return connection{}, fmt.Errorf("headwater: %w", err)
		}
		p.conns[p.current] = conn
	}
	return connection{p.conns[p.current], p.current}, nil
}

// isSelected reports whether new calls use this connection.
func (p *pool) isSelected(conn connection) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.conns != nil && p.conns[p.current] == conn.ClientConn
}

// dial creates a connection with the current TLS files. The caller must hold `mu`.
func (p *pool) dial(address string) (*grpc.ClientConn, error) {
	// Reading a TLS file can fail while it is being replaced. The previous contents then stay in
	// use.
	_ = p.reloadTLS()
	options := append([]grpc.DialOption{grpc.WithTransportCredentials(p.security)}, p.options...)
	return grpc.NewClient(targetPrefix+address, options...)
}

// failOver selects the next address, unless a concurrent call has done so. If `drop` is set, it
// also closes the failed connection. Other calls on that connection then fail and retry.
func (p *pool) failOver(failed connection, drop bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	isOpen := p.conns != nil && p.conns[failed.index] == failed.ClientConn
	if isOpen && p.current == failed.index {
		p.current = (p.current + 1) % len(p.addresses)
	}
	if isOpen && drop {
		p.conns[failed.index] = nil
		// Close in the background, because Close blocks while a hanging broker does not read the
		// GOAWAY frame.
		go failed.Close()
	}
}

func (p *pool) close() {
	p.mu.Lock()
	conns := p.conns
	p.conns = nil
	p.mu.Unlock()
	if conns != nil {
		close(p.closed)
	}
	for _, conn := range conns {
		if conn != nil {
			conn.Close()
		}
	}
}

func (p *pool) reloadTLS() error {
	if p.loadTLS == nil {
		return nil
	}
	config, err := p.loadTLS()
	if err == nil {
		p.security = credentials.NewTLS(config)
	}
	return err
}

func loadTLS(config Config) (*tls.Config, error) {
	var loaded tls.Config
	if config.CAFile != "" {
		pem, err := os.ReadFile(config.CAFile)
		if err != nil {
			return nil, fmt.Errorf("headwater: CA file: %w", err)
		}
		if loaded.RootCAs = x509.NewCertPool(); !loaded.RootCAs.AppendCertsFromPEM(pem) {
			return nil, fmt.Errorf("headwater: the CA file %s holds no PEM certificate", config.CAFile)
		}
	}
	if config.ClientCertFile != "" {
		certificate, err := tls.LoadX509KeyPair(config.ClientCertFile, config.ClientKeyFile)
		if err != nil {
			return nil, fmt.Errorf("headwater: client certificate %s: %w", config.ClientCertFile, err)
		}
		loaded.Certificates = []tls.Certificate{certificate}
	}
	return &loaded, nil
}
