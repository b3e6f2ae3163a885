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

// rackProbe is a request that only a broker of the same cluster accepts. Its response names a broker
// in the client's rack, unless the responding broker is in that rack.
type rackProbe struct {
	method   string
	request  any
	response interface{ GetNearestAddress() string }
}

func producerProbe(topic string, cursor []byte) rackProbe {
	request := &v1.ProduceRecordsRequest{Topic: topic, Cursor: cursor}
	return rackProbe{v1.ProducerService_ProduceRecords_FullMethodName, request, &v1.ProduceRecordsResponse{}}
}

// seekRack switches the client to a broker in its rack, if the current one is elsewhere. Consumers
// call it often. It asks the current broker in the background, at most once per `probeInterval`.
func (c caller) seekRack() {
	if c.rack == "" || !c.pool.startSearch() {
		return
	}
	c.inspect = nil
	c.pool.runUntilClosed(func(ctx context.Context) {
		conn, err := c.pool.get()
		if err != nil {
			return
		}
		found := &v1.FindNearestBrokerResponse{}
		probe := rackProbe{v1.ClusterService_FindNearestBroker_FullMethodName, &v1.FindNearestBrokerRequest{}, found}
		// Brokers before 0.3.0 lack the call. Any other failure also hits the consumer's own calls,
		// which report it.
		if isInRack, err := c.probe(ctx, conn.ClientConn, probe); err != nil || isInRack {
			return
		}
		request := &v1.FindNearestBrokerRequest{ClusterId: found.ClusterId}
		c.prefer(found.NearestAddress, rackProbe{probe.method, request, &v1.FindNearestBrokerResponse{}})
	})
}

// prefer tries to switch the client to `address`, which should be a broker in the client's rack. It
// sends `probe` there in the background, and switches only if the broker accepts the request and
// names no nearer broker.
func (c caller) prefer(address string, probe rackProbe) {
	conn := c.pool.startProbe(address)
	if conn == nil {
		return
	}
	c.pool.runUntilClosed(func(ctx context.Context) {
		isInRack, err := c.probe(ctx, conn, probe)
		if err != nil && ctx.Err() == nil {
			c.log.warn("headwater: cannot use the broker in this rack", "address", address, "error", err)
		}
		if !isInRack || !c.pool.moveTo(conn) {
			conn.Close()
		}
	})
}

func (c caller) probe(ctx context.Context, conn *grpc.ClientConn, probe rackProbe) (isInRack bool, err error) {
	authorization, err := c.authorization(ctx, false)
	if err != nil {
		return false, err
	}
	ctx = c.withHeaders(ctx, authorization)
	if failure := c.attempt(ctx, connection{ClientConn: conn}, probe.method, probe.request, probe.response, &peer.Peer{}); failure != nil {
		return false, failure
	}
	return probe.response.GetNearestAddress() == "", nil
}

// runUntilClosed starts `work` in the background, with a context that ends when the pool is closed.
func (p *pool) runUntilClosed(work func(context.Context)) {
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		select {
		case <-p.closed:
			cancel()
		case <-ctx.Done():
		}
	}()
	go func() {
		defer cancel()
		work(ctx)
	}()
}

// startSearch reports whether the last search for a broker in the rack was `probeInterval` ago.
func (p *pool) startSearch() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	isDue := time.Since(p.searchedAt) >= probeInterval
	if isDue {
		p.searchedAt = time.Now()
	}
	return isDue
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
