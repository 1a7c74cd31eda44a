// Detects the HTTP version of a connection from its first bytes, and starts the matching relay.
import type { MemberUrlRewriter } from '../calls/member-url-rewriter.js';
import type { DetailRecorder } from '../injection/detail-recorder.js';
import type { EtcdRun } from '../injection/etcd-run.js';
import { Http1Relay } from './http1-relay.js';
import { Http2Relay } from './http2-relay.js';
import type { ProxiedConnection } from './proxied-connection.js';

/** The start of the HTTP/2 client preface. No HTTP/1.1 method starts with these letters. */
const http2PrefaceStart = 'PRI';

export function startRelay(
  connection: ProxiedConnection,
  run: EtcdRun,
  urlRewriter: MemberUrlRewriter,
): void {
  const { client } = connection;
  if (run.restartOutage.isActive) {
    connection.reset();
    return;
  }
  let http2: Http2Relay | undefined;
  const stop = (): void => {
    run.details?.endWatchesOn(connection, true);
    if (http2 === undefined) connection.destroy();
    else http2.stop();
  };
  if (run.details !== undefined) endWatchesOnClose(connection, run.details);
  client.once('close', run.restartOutage.onStart(stop));
  let initialBytes = Buffer.alloc(0);
  const onData = (chunk: Buffer): void => {
    initialBytes = Buffer.concat([initialBytes, chunk]);
    const text = initialBytes.toString('latin1', 0, http2PrefaceStart.length);
    if (text.length < http2PrefaceStart.length && http2PrefaceStart.startsWith(text)) return;
    client.off('data', onData);
    if (text === http2PrefaceStart) http2 = new Http2Relay(connection, run, urlRewriter);
    else new Http1Relay(connection, run, urlRewriter);
    client.emit('data', initialBytes);
  };
  client.on('data', onData);
}

/**
 * Records the end of a connection's watches when it closes. They count as interrupted if the member closes the
 * connection before the client does.
 */
function endWatchesOnClose(connection: ProxiedConnection, details: DetailRecorder): void {
  let isInterrupted: boolean | undefined;
  const endWatches = (isClosedByMember: boolean): void => {
    isInterrupted ??= isClosedByMember;
    details.endWatchesOn(connection, isInterrupted);
  };
  for (const event of ['end', 'error', 'close'])
    connection.client.once(event, () => endWatches(false));
  for (const event of ['end', 'error']) connection.member.once(event, () => endWatches(true));
}
