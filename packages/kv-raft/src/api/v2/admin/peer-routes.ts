// The HTTP routes of the peer port. Joining members, etcd's own proxies and etcdctl read /members
// and /version here. If a real etcd member sends Raft messages to this port, it gets an error that
// explains why they are not supported.
import type { RequestListener } from 'node:http';
import type { Logger } from '@corral/kit';
import type { Backend } from '../../../member/common/backend.js';
import { sendMethodNotAllowed, sendPlainError, sendText } from '../http/responses.js';
import { handleVersion } from './status-routes.js';

export function peerHttpHandler(backend: () => Backend, logger: Logger): RequestListener {
  let hasWarned = false;
  return (request, response) => {
    const path = (request.url ?? '/').split('?')[0];
    if (path === '/members') {
      if (request.method !== 'GET') {
        sendMethodNotAllowed(response, 'GET');
        return;
      }
      const { clusterId } = backend();
      const headers = ['Content-Type', 'application/json', 'X-Etcd-Cluster-Id', clusterId];
      // Imported on first use, because normal operation does not need it.
      import('@corral/etcd-client').then(
        ({ renderMembers }) => {
          sendText(response, 200, headers, renderMembers(backend().members()));
        },
        (error: unknown) => response.destroy(error as Error),
      );
    } else if (path === '/version') {
      handleVersion(backend(), response);
    } else if (path?.startsWith('/raft') === true) {
      if (!hasWarned) {
        logger.warn(
          'a real etcd member is trying to join this cluster: etcd and Corral can share ' +
            'discovery, proxies and clients, but cannot be members of the same cluster',
          { peer: request.socket.remoteAddress },
        );
      }
      hasWarned = true;
      sendPlainError(response, 412, 'this member does not support the peer protocol of etcd\n');
    } else {
      sendPlainError(response, 404, '404 page not found\n');
    }
  };
}
