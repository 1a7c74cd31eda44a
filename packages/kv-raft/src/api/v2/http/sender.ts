// Identifies the sender of a request by network address and client certificate.
import type { IncomingMessage } from 'node:http';
import type { TLSSocket } from 'node:tls';
import { clientNetworkKey } from '@corral/kit';
import type { RequestOrigin } from '../../../auth/authorizer.js';

export function identifySender({ socket }: Pick<IncomingMessage, 'socket'>): RequestOrigin {
  const address = clientNetworkKey(socket.remoteAddress);
  // A socket is authorized if a client certificate was requested (-client-cert-auth) and is valid.
  if (!isAuthorized(socket)) return { address };
  const names = socket.getPeerCertificate().subject.CN as string | readonly string[] | undefined;
  return { address, commonName: typeof names === 'string' ? names : names?.[0] };
}

function isAuthorized(socket: IncomingMessage['socket']): socket is TLSSocket {
  return 'authorized' in socket && socket.authorized === true;
}
