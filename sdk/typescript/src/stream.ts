import { type ClientDuplexStream, type ServiceError, status } from "@grpc/grpc-js";
import { fromStatus, type HeadwaterError, unavailable } from "./errors.js";

export interface StreamListener<Response> {
  onMessage(message: Response): void;
  /** Runs once, after the last message. There is no error if the broker has ended the stream normally. */
  onEnd(error: HeadwaterError | undefined): void;
}

interface Route {
  address: string;
  isCurrent(): boolean;
  onFailure(error: HeadwaterError): HeadwaterError;
}

/** A bidirectional gRPC call. `write` has no backpressure: the callers limit their writes by the broker's credit. */
export class Stream<Request, Response> {
  readonly #call: ClientDuplexStream<Request, Response>;
  readonly #listener: StreamListener<Response>;
  readonly #route: Route;
  #hasEnded = false;

  constructor(call: ClientDuplexStream<Request, Response>, listener: StreamListener<Response>, route: Route) {
    this.#call = call;
    this.#listener = listener;
    this.#route = route;
    call.on("data", (message: Response) => {
      if (!this.#hasEnded) listener.onMessage(message);
    });
    // grpc-js emits `error` before the messages that it has buffered, and `end` after them. So the error is kept until
    // `end`, and the listener gets all messages first.
    let failure: HeadwaterError | undefined;
    call.on("error", (error: ServiceError) => (failure = fromStatus(error, route.address)));
    call.on("end", () => this.#end(failure));
  }

  /** False once the client has moved to another connection. */
  get isCurrent(): boolean {
    return this.#route.isCurrent();
  }

  write(message: Request): void {
    if (!this.#hasEnded) this.#call.write(message);
  }

  /** Ends the stream with a transient error, which makes the client switch to the next broker address. */
  abandon(problem: string, code = status.UNAVAILABLE): void {
    this.#end(unavailable(`${status[code]} from ${this.#route.address}: ${problem}`, code));
  }

  /** Ends the stream without notifying the listener. */
  cancel(): void {
    this.#hasEnded = true;
    this.#call.cancel();
  }

  #end(error: HeadwaterError | undefined): void {
    if (this.#hasEnded) return;
    this.cancel();
    this.#listener.onEnd(error && this.#route.onFailure(error));
  }
}
