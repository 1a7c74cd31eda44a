// Detects the HTTP version of a connection from its first bytes, and starts the matching relay.
import type { Disguise } from '../calls/disguise.js';
import type { EtcdRun } from '../run/run.js';
import { Http1Link } from './http1-link.js';
import { Http2Link } from './http2-link.js';
import type { Pair } from './pair.js';

/** The start of the HTTP/2 client preface. No HTTP/1.1 method starts with these letters. */
const http2PrefaceStart = 'PRI';

export function beginLink(connection: Pair, run: EtcdRun, urlRewriter: Disguise): void {
  const { client } = connection;
  if (run.restart.isUnderWay) {
    connection.reset();
    return;
  }
  let http2: Http2Link | undefined;
  const stop = (): void => (http2 === undefined ? connection.destroy() : http2.stop());
  client.once('close', run.restart.onBegin(stop));
  let received = Buffer.alloc(0);
  const onData = (chunk: Buffer): void => {
    received = Buffer.concat([received, chunk]);
    const text = received.toString('latin1', 0, http2PrefaceStart.length);
    if (text.length < http2PrefaceStart.length && http2PrefaceStart.startsWith(text)) return;
    client.off('data', onData);
    if (text === http2PrefaceStart) http2 = new Http2Link(connection, run, urlRewriter);
    else new Http1Link(connection, run, urlRewriter);
    client.emit('data', received);
  };
  client.on('data', onData);
}
