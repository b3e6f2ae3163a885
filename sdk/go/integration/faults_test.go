// Ordinary programs that must not lose records. These tests use only the API of version 0.2.0.
package integration

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	v1 "headwater.dev/sdk/gen/headwater/v1"
	"headwater.dev/sdk/headwater"
	"headwater.dev/sdk/headwatertest"
)

func TestEveryWebRequestLearnsThatItsRecordFailed(t *testing.T) {
	s := newSite(t, partitions(1))
	producer := s.client.Producer("ordres", nil)
	const requests = 20
	var failed sync.WaitGroup
	failed.Add(requests)
	server := httptest.NewServer(http.HandlerFunc(func(response http.ResponseWriter, request *http.Request) {
		// All handlers wait until every record has failed, and only then flush. This is the hardest
		// case, because the first Flush sees the failures of all requests.
		<-producer.Send(request.Context(), numbered(0)).Done()
		failed.Done()
		failed.Wait()
		if producer.Flush(request.Context()) != nil {
			response.WriteHeader(http.StatusBadGateway)
		}
	}))
	defer server.Close()
	var statuses []<-chan int
	for range requests {
		statuses = append(statuses, start(func() int {
			response := must(server.Client().Get(server.URL))
			defer response.Body.Close()
			return response.StatusCode
		}))
	}
	for _, status := range statuses {
		equal(s, <-status, http.StatusBadGateway)
	}
	succeeds(s, producer.Flush(s.ctx))
}

func TestAWorkerAcceptsNoJobWhoseOutputFailed(t *testing.T) {
	s := newSite(t, partitions(1))
	s.fill(0, 40)
	must(s.client.DeclareQueue(s.ctx, "jobs", []string{"orders"}, &headwater.QueueOptions{Backoff: time.Hour, MaxBackoff: time.Hour}))
	output, results := s.client.Producer("missing", nil), make(chan error, 40)
	go s.client.Worker("jobs", &headwater.WorkerOptions{Concurrency: 8}).Run(s.ctx, func(ctx context.Context, job *headwater.Delivery) error {
		output.Send(ctx, job.Record)
		err := output.Flush(ctx)
		results <- err
		return err
	})
	for range 40 {
		equal(s, headwater.Reason(<-results), "TOPIC_NOT_FOUND")
	}
}

func TestEveryIgnoredFailureIsCountedInTheLog(t *testing.T) {
	s := newSite(t, partitions(1))
	producer := s.client.Producer("ordres", nil)
	for n := range 20 {
		<-producer.Send(s.ctx, numbered(n)).Done()
	}
	contains(s, s.client.Close(), "TOPIC_NOT_FOUND")
	lines := regexp.MustCompile(`topic=ordres count=(\d+) reason=TOPIC_NOT_FOUND .*remedy=`).FindAllStringSubmatch(s.log(), -1)
	total := 0
	for _, line := range lines {
		total += must(strconv.Atoi(line[1]))
	}
	equal(s, total, 20)
	equal(s, len(lines) < 20, true)
}

func TestAHandlersErrorOrPanicCommitsExactlyTheRecordsBeforeIt(t *testing.T) {
	s := newSite(t, partitions(1))
	s.fill(0, 100)
	group := s.group(nil)
	equal(s, group.Each(s.ctx, func(record headwater.Record) error { return map[int64]error{10: errStop}[record.Offset] }), errStop)
	equal(s, s.committed(), 10)

	var handled []headwater.Record
	func() {
		defer func() { equal(s, recover(), any("no tea")) }()
		group.Each(s.ctx, func(record headwater.Record) error {
			if record.Offset == 20 {
				panic("no tea")
			}
			handled = append(handled, record)
			return nil
		})
	}()
	equal(s, numbers(handled), sequence(10, 20))
	succeeds(s, group.CommitAndClose())
	equal(s, s.committed(), 20)
}

func TestEachStopsBetweenRecordsWhenItsContextEnds(t *testing.T) {
	s := newSite(t, partitions(1))
	s.fill(0, 500)
	ctx, cancel := context.WithCancel(s.ctx)
	defer cancel()
	handled := 0
	err := s.group(nil).Each(ctx, func(headwater.Record) error {
		if handled++; handled == 10 {
			cancel()
		}
		return nil
	})
	equal(s, []any{err, handled, s.committed()}, []any{context.Canceled, 10, int64(10)})
}

func TestABatchThatOutlastsTheProcessingTimeoutIsNotRepeated(t *testing.T) {
	s := newSite(t, partitions(1))
	s.fill(0, 120)
	var handled []headwater.Record
	for batch, err := range s.group(&headwater.GroupOptions{MaxRecords: 100, ProcessingTimeout: time.Second}).Batches(s.ctx) {
		succeeds(s, err)
		if len(handled) == 0 {
			groups := v1.NewGroupServiceClient(s.stubs())
			s.until("the member is removed", func() bool {
				return len(must(groups.GetGroup(s.ctx, &v1.GetGroupRequest{Group: "billing"})).Members) == 0
			})
		}
		if handled = append(handled, batch...); len(handled) >= 120 {
			break
		}
	}
	equal(s, numbers(handled), sequence(0, 120))
	contains(s, s.log(), "raise ProcessingTimeout")
}

func TestAKilledMemberIsReplacedWithin15Seconds(t *testing.T) {
	if endpoint := os.Getenv("HELPER_ENDPOINT"); endpoint != "" {
		group := must(headwater.NewClient(&headwater.Config{Endpoint: endpoint})).Group("billing", []string{"orders"}, nil)
		panic(group.Each(t.Context(), func(headwater.Record) error {
			os.Exit(3)
			return nil
		}))
	}
	s := newSite(t, partitions(1))
	s.fill(0, 1)
	contains(s, s.subprocess(t.Name()).Run(), "exit status 3")
	ctx, cancel := context.WithTimeout(s.ctx, 15*time.Second)
	defer cancel()
	equal(s, s.group(nil).Each(ctx, func(headwater.Record) error { return errStop }), errStop)
}

func TestABadRecordFailsAlone(t *testing.T) {
	s := newSite(t, headwater.TopicOptions{Partitions: 6, Compact: true})
	bad := map[int]string{20: "KEY_REQUIRED", 21: "KEY_REQUIRED", 50: "TIMESTAMP_AHEAD", 70: "RECORD_TOO_LARGE", 90: "REQUEST_TOO_LARGE"}
	producer := s.client.Producer("orders", &headwater.ProducerOptions{Linger: time.Minute})
	var futures []*headwater.Future
	for n := range 105 {
		record := numbered(n)
		record.Key = record.Value
		switch bad[n] {
		case "KEY_REQUIRED":
			record.Key = nil
		case "TIMESTAMP_AHEAD":
			record.Timestamp = time.Now().Add(48 * time.Hour)
		case "RECORD_TOO_LARGE":
			record.Value = make([]byte, 2<<20)
		case "REQUEST_TOO_LARGE":
			record.Value = make([]byte, 20<<20)
		}
		futures = append(futures, producer.Send(s.ctx, record))
	}
	flushed := producer.Flush(s.ctx)
	values := map[headwater.RecordMetadata]string{}
	for _, record := range s.stored() {
		values[headwater.RecordMetadata{Partition: record.Partition, Offset: record.Offset}] = string(record.Value)
	}
	last := map[int32]int64{}
	for n, future := range futures {
		location, err := future.Wait(s.ctx)
		equal(s, headwater.Reason(err), bad[n])
		if err != nil {
			contains(s, err, "was not stored")
			continue
		}
		equal(s, []any{values[location], location.Offset}, []any{strconv.Itoa(n), last[location.Partition]})
		last[location.Partition]++
	}
	equal(s, len(values), 100)
	equal(s, slices.Contains(slices.Collect(maps.Values(bad)), headwater.Reason(flushed)), true)
}

func TestTheOneLinerKeepsAKeysOrder(t *testing.T) {
	s := newSite(t, partitions(3))
	for n := range 200 {
		s.client.Producer("orders", nil).Send(s.ctx, headwater.Record{Key: []byte("k"), Value: numbered(n).Value})
	}
	succeeds(s, s.client.Close())
	s.client = s.connect(headwater.Config{})
	equal(s, numbers(s.stored()), sequence(0, 200))
}

func heapBytes() int {
	runtime.GC()
	runtime.GC() // Empties the buffer pools.
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}

// The tests of memory are not parallel, because they measure the whole process.
func TestTheOneLinerRetainsNoMemory(t *testing.T) {
	s := startSite(t)
	must(s.client.CreateTopic(s.ctx, "orders", nil))
	send := func(count int) {
		var last *headwater.Future
		for range count {
			last = s.client.Producer("orders", nil).Send(s.ctx, numbered(0))
		}
		must(last.Wait(s.ctx))
	}
	send(100)
	before := heapBytes()
	send(5000)
	if grown := heapBytes() - before; grown > 256<<10 {
		t.Fatalf("5000 calls retain %d bytes", grown)
	}
}

func TestMemoryIsBoundedWhileTheBrokerIsDown(t *testing.T) {
	s := startSite(t)
	must(s.client.CreateTopic(s.ctx, "orders", nil))
	client := s.connect(headwater.Config{RetryTimeout: 300 * time.Millisecond})
	options := &headwater.ProducerOptions{QueueBytes: 1 << 20}
	shared := client.Producer("orders", options)
	must(shared.Send(s.ctx, numbered(0)).Wait(s.ctx))
	s.broker.Stop()
	before := heapBytes()
	// The loop sends 60 MB in all. Each call gives up at once if the queue is full, and ignores its
	// result.
	record := headwater.Record{Value: make([]byte, 1000)}
	for range 30_000 {
		ctx, cancel := context.WithCancel(s.ctx)
		cancel()
		shared.Send(ctx, record)
		client.Producer("orders", options).Send(ctx, record)
	}
	if grown := heapBytes() - before; grown > 8<<20 {
		t.Fatalf("the heap has grown by %d bytes", grown)
	}
	contains(s, client.Close(), "60000 records failed")
}

func TestACrashingJobIsTheOnlyDeadLetter(t *testing.T) {
	if endpoint := os.Getenv("HELPER_ENDPOINT"); endpoint != "" {
		worker := must(headwater.NewClient(&headwater.Config{Endpoint: endpoint})).Worker("jobs", &headwater.WorkerOptions{Concurrency: 8})
		panic(worker.Run(t.Context(), func(_ context.Context, job *headwater.Delivery) error {
			if job.Offset == 3 {
				time.Sleep(100 * time.Millisecond)
				os.Exit(3)
			}
			time.Sleep(300 * time.Millisecond)
			return nil
		}))
	}
	s := newSite(t, partitions(1))
	s.fill(0, 8)
	settings := &headwater.QueueSettings{BackoffMs: new(int32(0))}
	must(s.client.DeclareQueue(s.ctx, "jobs", []string{"orders"}, &headwater.QueueOptions{LockDuration: time.Second, DeliveryLimit: 3, Settings: settings}))
	ctx, stop := context.WithCancel(s.ctx)
	supervised := start(func() error {
		for ctx.Err() == nil {
			worker := s.subprocess(t.Name())
			if err := worker.Start(); err != nil {
				return err
			}
			keep := context.AfterFunc(ctx, func() { worker.Process.Kill() })
			worker.Wait()
			keep()
		}
		return nil
	})
	s.until("all jobs are done", func() bool {
		backlog := must(s.client.GetQueue(s.ctx, "jobs")).Backlog
		return backlog != nil && *backlog == 0
	})
	stop()
	succeeds(s, <-supervised)
	var dead []headwater.Record
	for record, err := range s.client.Read(s.ctx, "jobs.dlq", nil) {
		succeeds(s, err)
		dead = append(dead, record)
	}
	equal(s, numbers(dead), []int{3})
}

func freeAddress() string {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	defer listener.Close()
	return listener.Addr().String()
}

// siteWithOfflinePartitions has six unreplicated partitions on three brokers, of which one is stopped.
// Each partition has one record.
func siteWithOfflinePartitions(t *testing.T) (s *site, stopped *headwatertest.Broker, offline []int32) {
	t.Parallel()
	secretFile := filepath.Join(t.TempDir(), "secret")
	succeeds(t, os.WriteFile(secretFile, []byte(strings.Repeat("5a", 32)), 0o600))
	secret, first := "internal.secret_file="+secretFile, freeAddress()
	s = startSite(t, secret, "listen.internal="+first)
	for n := range 2 {
		stopped = headwatertest.Start(t, secret, "listen.internal="+freeAddress(), "join="+first, fmt.Sprintf("node_name=joined-%d", n))
	}
	cluster := v1.NewClusterServiceClient(s.stubs())
	s.until("the cluster may lose a broker", func() bool {
		quorum := must(cluster.GetQuorum(s.ctx, &v1.GetQuorumRequest{}))
		return len(quorum.Voters) == 3 && len(quorum.FormerVoters) == 0
	})
	must(s.client.CreateTopic(s.ctx, "orders", &headwater.TopicOptions{Partitions: 6, ReplicationFactor: 1}))
	for partition := range int32(6) {
		s.fill(partition, 1)
	}
	stopped.Stop()
	s.until("two partitions are offline", func() bool {
		offline = nil
		response := must(cluster.GetMetadata(s.ctx, &v1.GetMetadataRequest{Topics: []string{"orders"}}))
		for _, partition := range response.Metadata.Topics[0].Partitions {
			if partition.Leader < 0 {
				offline = append(offline, partition.Partition)
			}
		}
		return len(offline) == 2
	})
	return s, stopped, offline
}

func TestAnOfflinePartitionDelaysOnlyItsOwnRecords(t *testing.T) {
	s, stopped, offline := siteWithOfflinePartitions(t)
	producer := s.client.Producer("orders", nil)
	var keyed []*headwater.Future
	for n := range 32 {
		keyed = append(keyed, producer.Send(s.ctx, numbered(n)))
	}
	ctx, cancel := context.WithTimeout(s.ctx, 20*time.Second)
	defer cancel()
	for range 12 {
		succeeds(s, errorOf(producer.Send(s.ctx, headwater.Record{Value: []byte("0")}).Wait(ctx)))
	}
	var waiting []*headwater.Future
	s.until("all four other partitions have stored their records", func() bool {
		waiting = nil
		used := map[int32]bool{}
		for _, future := range keyed {
			select {
			case <-future.Done():
				used[must(future.Wait(s.ctx)).Partition] = true
			default:
				waiting = append(waiting, future)
			}
		}
		return len(used) == 4
	})

	group, seen := s.group(nil), map[int32]bool{}
	consume := func(partitions int) {
		for len(seen) < partitions {
			for _, record := range s.take(group, 1) {
				seen[record.Partition] = true
			}
		}
	}
	consume(4)
	stopped.Restart()
	consume(6)
	succeeds(s, producer.Flush(s.ctx))
	equal(s, slices.ContainsFunc(waiting, func(future *headwater.Future) bool {
		return slices.Contains(offline, must(future.Wait(s.ctx)).Partition)
	}), true)
	equal(s, len(s.stored()), 6+32+12)
	succeeds(s, errors.Join(group.Close(), producer.Close()))
	equal(s, strings.Contains(s.log(), "records failed"), false)
}
