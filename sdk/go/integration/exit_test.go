package integration

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"

	"headwater.dev/sdk/headwater"
)

func TestTheExampleStoresItsRecordOrFailsAfterSIGTERM(t *testing.T) {
	s := newSite(t, partitions(1))
	program := filepath.Join(t.TempDir(), "example")
	if output, err := exec.CommandContext(s.ctx, "go", "-C", "../../../examples/sdk/go", "build", "-o", program, ".").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	terminateWhileSending := func() error {
		s.broker.Stop()
		output := &site{T: t, ctx: s.ctx}
		example := exec.CommandContext(s.ctx, program)
		example.Env, example.Stderr = append(os.Environ(), "HEADWATER_ENDPOINT="+s.broker.Endpoint), output
		succeeds(s, example.Start())
		output.untilLogged("retrying")
		succeeds(s, example.Process.Signal(syscall.SIGTERM))
		s.broker.Restart()
		return example.Wait()
	}
	succeeds(s, terminateWhileSending())
	equal(s, len(s.stored()), 1)
	succeeds(s, s.client.DeleteTopic(s.ctx, "orders"))
	contains(s, terminateWhileSending(), "exit status 1")
}

func TestAClientThatIsDroppedWithoutCloseStillStoresOrLogsItsRecords(t *testing.T) {
	s := newSite(t, partitions(1))
	s.broker.Stop()
	func() {
		client := must(headwater.NewClient(&headwater.Config{Endpoint: s.broker.Endpoint, Logger: s.logger()}))
		client.Producer("orders", nil).Send(s.ctx, numbered(0))
		client.Producer("ordres", nil).Send(s.ctx, numbered(1))
	}()
	runtime.GC()
	s.broker.Restart()
	s.until("the record is stored", func() bool { return len(s.stored()) == 1 })
	s.untilLogged("topic=ordres count=1 reason=TOPIC_NOT_FOUND")
}
