package headwater

import (
	"context"
	"net"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/peer"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

const probeInterval = 10 * time.Second

// prefer tries to switch the client to `address`, which should be a broker in the client's rack. It
// sends the request `probe` there in the background, and switches only if the broker accepts the
// request and names no nearer broker.
func (c caller) prefer(address string, probe *v1.ProduceRecordsRequest) {
	conn := c.pool.startProbe(address)
	if conn == nil {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		select {
		case <-c.pool.closed:
			cancel()
		case <-ctx.Done():
		}
	}()
	go func() {
		defer cancel()
		isInRack, err := c.probe(ctx, conn, probe)
		if err != nil && ctx.Err() == nil {
			c.log.warn("headwater: cannot use the broker in this rack", "address", address, "error", err)
		}
		if !isInRack || !c.pool.moveTo(conn) {
			conn.Close()
		}
	}()
}

func (c caller) probe(ctx context.Context, conn *grpc.ClientConn, request *v1.ProduceRecordsRequest) (isInRack bool, err error) {
	authorization, err := c.authorization(ctx, false)
	if err != nil {
		return false, err
	}
	ctx = c.withHeaders(ctx, authorization)
	method, response := v1.ProducerService_ProduceRecords_FullMethodName, &v1.ProduceRecordsResponse{}
	if failure := c.attempt(ctx, connection{ClientConn: conn}, method, request, response, &peer.Peer{}); failure != nil {
		return false, failure
	}
	return response.NearestAddress == "", nil
}

// startProbe returns a new connection on which to test `address`. It returns nil if the last test
// was less than `probeInterval` ago, if the address is invalid, or if the credentials would travel
// to a remote host without TLS.
func (p *pool) startProbe(address string) *grpc.ClientConn {
	p.mu.Lock()
	defer p.mu.Unlock()
	host, _, err := net.SplitHostPort(address)
	if err != nil || time.Since(p.probedAt) < probeInterval || p.isLoopbackOnly && !isLoopback(host) {
		return nil
	}
	p.probedAt = time.Now()
	conn, _ := p.dial(address)
	return conn
}

// hasMovedFrom reports whether the pool has selected a broker in the client's rack in place of conn.
func (p *pool) hasMovedFrom(conn connection) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.conns != nil && p.current == len(p.addresses) && p.conns[p.current] != conn.ClientConn
}

// moveTo makes all new calls use `conn`, until a call on it fails. It returns false if the pool is
// closed.
func (p *pool) moveTo(conn *grpc.ClientConn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.conns == nil {
		return false
	}
	p.current = len(p.addresses)
	if replaced := p.conns[p.current]; replaced != nil {
		go replaced.Close()
	}
	p.conns[p.current] = conn
	return true
}
