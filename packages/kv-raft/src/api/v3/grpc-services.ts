// Exposes the v3 calls as gRPC methods.
import { WireError, rpcs } from '@corral/etcd3';
import type { Rpc, RpcName } from '@corral/etcd3';
import { GrpcError, grpcStatus } from '@corral/grpc';
import type { Method, Services, StreamMethod, UnaryMethod } from '@corral/grpc';
import type { Admission } from './calls/admission.js';
import type { Calls, StreamCall, UnaryCall } from './calls/calls.js';
import { whenDone } from './machine/scheduler.js';
import type { Encoded, MessageEncoder } from './message-encoder.js';
import { Outbox } from './outbox.js';

type AnyRpc = Rpc<object, object>;
// Message types are erased here. At run time, a call uses the ones that `rpcs` lists under its name.
type AnyUnary = UnaryCall<object, object>;
type AnyStream = StreamCall<object, object>;
type Named<Call> = [RpcName, Call][];

export type ServiceParts = {
  readonly calls: Calls;
  readonly admission: Admission;
  readonly encoder: MessageEncoder;
  readonly onError: (error: unknown, path: string) => void;
};

/** `extraServices` are methods that are not part of etcd's API. */
export function grpcServices(parts: ServiceParts, own: Services): Services {
  const services = new Map<string, Method>(own);
  for (const [name, call] of Object.entries(parts.calls.unary) as Named<AnyUnary>) {
    services.set(rpcs[name].path, unaryMethod(name, call, parts));
  }
  for (const [name, open] of Object.entries(parts.calls.streams) as Named<AnyStream>) {
    services.set(rpcs[name].path, streamMethod(name, open, parts));
  }
  return services;
}

const nothingAsked =
  'cardinality violation: received no request message from non-client-streaming RPC';

function unaryMethod(
  name: RpcName,
  call: AnyUnary,
  { admission, encoder }: ServiceParts,
): UnaryMethod {
  const { request, response }: AnyRpc = rpcs[name];
  return {
    unary(bytes, context) {
      const asked = decoded(request, bytes, 'grpc: error unmarshalling request');
      const answer = admission.call(name, call, asked, bytes, context);
      if (!(answer instanceof Promise)) return encoder.encode(response, answer, context);
      return answer.then((late) => encoder.encode(response, late, context));
    },
  };
}

function streamMethod(
  name: RpcName,
  open: AnyStream,
  { admission, encoder, onError }: ServiceParts,
): StreamMethod {
  const rpc: AnyRpc = rpcs[name];
  const { path, request, streams } = rpc;
  const encode = (response: object): Encoded | Promise<Encoded> =>
    name === 'watch' ? encoder.encodeNews(response) : encoder.encode(rpc.response, response);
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
      const goOn = (): void => stream.goOn?.();
      const outbox = new Outbox<object>(
        (response) => whenDone(encode(response), (message) => call.send(message)),
        goOn,
        fail,
      );
      const client = {
        send: (response: object) => outbox.send(response),
        end: () => outbox.end(() => call.end()),
        fail,
      };
      const stream = admission.open(name, open, client, call);
      let isAsked = false;
      call.onMessage = (bytes) => {
        isAsked = true;
        stream.take(decoded(request, bytes, 'grpc: failed to unmarshal the received message'));
      };
      call.onDrain = () => {
        if (!outbox.isBusy) goOn();
      };
      call.onHalfClose = () => {
        if (isAsked || streams === 'both') stream.halfClosed?.();
        else fail(new GrpcError(grpcStatus.internal, nothingAsked));
      };
      call.onCancel = () => stream.closed?.();
    },
  };
}

/** `errorPrefix` is the start of etcd's error message, which differs between unary calls and streams. */
function decoded(request: AnyRpc['request'], bytes: Buffer, words: string): object {
  try {
    return request.decode(bytes);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    throw new GrpcError(grpcStatus.internal, `${words}: ${error.reason}`);
  }
}
