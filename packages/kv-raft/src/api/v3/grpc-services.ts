// Exposes the v3 calls as gRPC methods.
import { WireError, rpcs } from '@corral/v3-protocol';
import type { Rpc, RpcName } from '@corral/v3-protocol';
import { GrpcError, grpcStatus } from '@corral/grpc';
import type { Method, MethodsByPath, StreamMethod, UnaryMethod } from '@corral/grpc';
import type { Admission } from './calls/admission.js';
import type { CallTable, StreamCall, UnaryCall } from './calls/calls.js';
import { whenDone } from './machine/scheduler.js';
import type { EncodedMessage, MessageEncoder } from './message-encoder.js';
import { SendQueue } from './send-queue.js';

type AnyRpc = Rpc<object, object>;
// These types erase the message types. At run time, each call gets the request type that `rpcs`
// lists under its name.
type AnyUnary = UnaryCall<object, object>;
type AnyStream = StreamCall<object, object>;
type NamedCalls<Call> = [RpcName, Call][];

type ServiceDependencies = {
  readonly calls: CallTable;
  readonly admission: Admission;
  readonly encoder: MessageEncoder;
  readonly onError: (error: unknown, path: string) => void;
};

/** Builds the table of gRPC methods from the v3 calls and `extraServices`, which are not part of etcd's API. */
export function grpcServices(
  dependencies: ServiceDependencies,
  extraServices: MethodsByPath,
): MethodsByPath {
  const services = new Map<string, Method>(extraServices);
  for (const [name, call] of Object.entries(dependencies.calls.unary) as NamedCalls<AnyUnary>) {
    services.set(rpcs[name].path, unaryMethod(name, call, dependencies));
  }
  for (const [name, open] of Object.entries(dependencies.calls.streams) as NamedCalls<AnyStream>) {
    services.set(rpcs[name].path, streamMethod(name, open, dependencies));
  }
  return services;
}

const noRequestMessage =
  'cardinality violation: received no request message from non-client-streaming RPC';

function unaryMethod(
  name: RpcName,
  call: AnyUnary,
  { admission, encoder }: ServiceDependencies,
): UnaryMethod {
  const { request, response }: AnyRpc = rpcs[name];
  return {
    unary(bytes, context) {
      const message = decodeRequest(request, bytes, 'grpc: error unmarshalling request');
      const result = admission.call(name, call, message, bytes, context);
      if (!(result instanceof Promise)) return encoder.encode(response, result, context);
      return result.then((resolved) => encoder.encode(response, resolved, context));
    },
  };
}

function streamMethod(
  name: RpcName,
  open: AnyStream,
  { admission, encoder, onError }: ServiceDependencies,
): StreamMethod {
  const rpc: AnyRpc = rpcs[name];
  const { path, request, streams } = rpc;
  const encode = (response: object): EncodedMessage | Promise<EncodedMessage> =>
    name === 'watch'
      ? encoder.encodeWatchResponse(response)
      : encoder.encode(rpc.response, response);
  return {
    stream(call) {
      const fail = (error: unknown): void => {
        if (error instanceof GrpcError) {
          call.fail(error.code, error.message);
          return;
        }
        onError(error, path);
        call.fail(grpcStatus.internal, 'internal error');
      };
      const resume = (): void => stream.resume?.();
      const sendQueue = new SendQueue<object>(
        (response) => whenDone(encode(response), (message) => call.send(message)),
        resume,
        fail,
      );
      const client = {
        send: (response: object) => sendQueue.send(response),
        end: () => sendQueue.end(() => call.end()),
        fail,
      };
      const stream = admission.open(name, open, client, call);
      let hasRequest = false;
      call.onMessage = (bytes) => {
        hasRequest = true;
        stream.receive(
          decodeRequest(request, bytes, 'grpc: failed to unmarshal the received message'),
        );
      };
      call.onDrain = () => {
        if (!sendQueue.isBusy) resume();
      };
      call.onHalfClose = () => {
        if (hasRequest || streams === 'both') stream.onHalfClose?.();
        else fail(new GrpcError(grpcStatus.internal, noRequestMessage));
      };
      call.onCancel = () => stream.onClose?.();
    },
  };
}

/**
 * Decodes a request, or throws a `GrpcError` that starts with `errorPrefix`. etcd uses different
 * prefixes for unary calls and streams.
 */
function decodeRequest(request: AnyRpc['request'], bytes: Buffer, errorPrefix: string): object {
  try {
    return request.decode(bytes);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    throw new GrpcError(grpcStatus.internal, `${errorPrefix}: ${error.reason}`);
  }
}
