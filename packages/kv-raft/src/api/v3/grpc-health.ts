// The grpc.health.v1.Health service. As in etcd, the only known service is the whole server, whose
// name is empty.
import { MessageType, inner, list, text, uint } from '@corral/v3-protocol';
import { GrpcError, grpcStatus } from '@corral/grpc';
import type { Method } from '@corral/grpc';
import type { WatchRegistry } from './calls/watches.js';

const checkRequest = new MessageType('HealthCheckRequest', { service: text(1) });
const checkResponse = new MessageType('HealthCheckResponse', { status: uint(1) });
/** An entry of the protobuf map `statuses`. */
const statusesEntry = new MessageType('StatusesEntry', {
  service: text(1),
  health: inner(2, () => checkResponse),
});
const listResponse = new MessageType('HealthListResponse', {
  statuses: list(inner(1, () => statusesEntry)),
});
const status = { serving: 1, serviceUnknown: 3 };

function isKnownService(request: Buffer): boolean {
  return checkRequest.decode(request).service === '';
}

/**
 * Creates the methods of the health service. Each Watch stream is passed to `register`, so that it
 * is ended on shutdown. `register` returns a function that unregisters the stream.
 */
export function healthMethods(register: WatchRegistry['register']): Map<string, Method> {
  return new Map<string, Method>([
    [
      '/grpc.health.v1.Health/Check',
      {
        unary(request) {
          if (!isKnownService(request)) throw new GrpcError(grpcStatus.notFound, 'unknown service');
          return checkResponse.encode({ status: status.serving });
        },
      },
    ],
    [
      '/grpc.health.v1.Health/List',
      {
        unary: () => listResponse.encode({ statuses: [{ health: { status: status.serving } }] }),
      },
    ],
    [
      '/grpc.health.v1.Health/Watch',
      {
        // The status never changes, so send it once and keep the stream open until the client
        // disconnects.
        stream(call) {
          call.onMessage = (request) => {
            const { serving, serviceUnknown } = status;
            call.send(
              checkResponse.encode({ status: isKnownService(request) ? serving : serviceUnknown }),
            );
          };
          call.onCancel = register({ fail: ({ code, message }) => call.fail(code, message) });
        },
      },
    ],
  ]);
}
