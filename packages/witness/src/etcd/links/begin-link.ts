// Detects the HTTP version of a connection from its first bytes, and starts the matching relay.
import type { Disguise } from '../calls/disguise.js';
import type { EtcdRun } from '../run/run.js';
import { Http1Link } from './http1-link.js';
import { Http2Link } from './http2-link.js';
import type { Pair } from './pair.js';

/** The start of the HTTP/2 client preface. No HTTP/1.1 method starts with these letters. */
const beginning = 'PRI';

export function beginLink(pair: Pair, run: EtcdRun, disguise: Disguise): void {
  const { client } = pair;
  if (run.restart.isUnderWay) {
    pair.reset();
    return;
  }
  let http2: Http2Link | undefined;
  const stop = (): void => (http2 === undefined ? pair.destroy() : http2.stop());
  client.once('close', run.restart.onBegin(stop));
  let begun = Buffer.alloc(0);
  const onData = (chunk: Buffer): void => {
    begun = Buffer.concat([begun, chunk]);
    const text = begun.toString('latin1', 0, beginning.length);
    if (text.length < beginning.length && beginning.startsWith(text)) return;
    client.off('data', onData);
    if (text === beginning) http2 = new Http2Link(pair, run, disguise);
    else new Http1Link(pair, run, disguise);
    client.emit('data', begun);
  };
  client.on('data', onData);
}
