// Decompresses messages for inspection. An unreadable message is still forwarded, so that its
// recipient reports the error.
import { gunzipSync } from 'node:zlib';
import { tryRead } from '../../host/try-read.js';
import { inspectedBytesMax } from './bounded-body.js';

/** Returns undefined if the message is not valid gzip, or expands beyond the size limit. */
export function tryGunzip(message: Buffer): Buffer | undefined {
  return tryRead(() => gunzipSync(message, { maxOutputLength: inspectedBytesMax }));
}
