package shop;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.util.concurrent.TimeUnit.SECONDS;

import headwater.v1.ConsumerServiceGrpc;
import headwater.v1.ConsumerServiceOuterClass.PollRequest;
import headwater.v1.ConsumerServiceOuterClass.PollResponse;
import headwater.v1.ProducerServiceGrpc;
import headwater.v1.ProducerServiceOuterClass.ProduceRecordsRequest;
import headwater.v1.Types.Record;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.AbstractStub;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;

/** Sends an order through Headwater's gRPC API, and reads all orders in a new group. */
public class Order {
  public static void main(String[] arguments) throws InterruptedException {
    var address = arguments.length > 0 ? arguments[0] : "localhost:7650";
    var channel = Grpc.newChannelBuilder(address, InsecureChannelCredentials.create()).build();
    var order = "{\"id\":\"%s\",\"customer\":\"alice\",\"product\":\"tea\",\"quantity\":1}".formatted(UUID.randomUUID());
    var producer = ProducerServiceGrpc.newBlockingStub(channel);
    var produce = ProduceRecordsRequest.newBuilder().setTopic("orders");
    // A request without records returns the cursor, with which a repeated request stores the order once.
    produce.setCursor(retry(producer, stub -> stub.produceRecords(produce.build())).getCursor());
    produce.addRecords(Record.newBuilder().setKey(copyFromUtf8("alice")).setValue(copyFromUtf8(order)));
    retry(producer, stub -> stub.produceRecords(produce.build()));

    var consumer = ConsumerServiceGrpc.newBlockingStub(channel);
    var id = "order-" + UUID.randomUUID();
    var poll = PollRequest.newBuilder().setGroup(id).setMemberId(id).addTopics("orders").setMaxWaitMs(1000);
    PollResponse previous, response = PollResponse.getDefaultInstance();
    do {
      previous = response;
      response = retry(consumer, stub -> stub.poll(poll.build()));
      response.getPartitionsList().forEach(data -> data.getRecordsList().forEach(record -> System.out.printf(
          "%d %d %s%n", data.getPartition(), record.getOffset(), record.getValue().toStringUtf8())));
      poll.setCursor(response.getCursor()); // The next request commits these records.
    } while (response.getPartitionsCount() > 0 || previous.getCursor().isEmpty()
        || !response.getAssignmentList().equals(previous.getAssignmentList()));
    retry(consumer, stub -> stub.poll(poll.setLeave(true).build()));
    channel.shutdown();
  }

  static <S extends AbstractStub<S>, R> R retry(S stub, Function<S, R> call) throws InterruptedException {
    for (int attempt = 1; ; attempt++) {
      try {
        return call.apply(stub.withDeadlineAfter(10, SECONDS));
      } catch (StatusRuntimeException error) {
        var isTransient = List.of(Code.UNAVAILABLE, Code.DEADLINE_EXCEEDED).contains(error.getStatus().getCode());
        if (!isTransient || attempt == 30) throw error;
        SECONDS.sleep(1);
      }
    }
  }
}
